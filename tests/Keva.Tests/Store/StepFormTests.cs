using Keva.Store.Commands;

namespace Keva.Tests.Store;

/// <summary>ReleasedLogTests in Keva.Cluster.Tests compare the steps with the record of each release.</summary>
public sealed class StepFormTests
{
    private static readonly ProposalOrigin Origin = new(1, 1);
    private static readonly byte[] Key = "k"u8.ToArray();

    public static TheoryData<StepKind> Kinds => [.. Enum.GetValues<StepKind>()];

    [Fact]
    public void The_step_table_lists_every_step_kind_in_numeric_order()
    {
        Assert.Equal(Enum.GetValues<StepKind>(), StepForm.All.Select(form => form.Kind));
        Assert.Equal(Enumerable.Range(1, StepForm.All.Length), StepForm.All.Select(form => (int)form.Kind));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Each_step_kind_sets_the_command_version_of_its_transaction(StepKind kind)
    {
        var step = new TransactionStep(kind, Key, "1"u8.ToArray());
        var transaction = Transaction.Of(step);

        Assert.Equal(step.Form.Version, CommandVersions.Of(transaction.Kind));
        Assert.Equal(transaction.Kind, new Transaction([], [], [step]).Kind);
        Assert.NotNull(new StoreReplica().Apply(transaction.Encode(Origin)).Transaction);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_step_inside_the_wrong_command_kind_is_malformed(StepKind kind)
    {
        var transaction = Transaction.Of(new TransactionStep(kind, Key, default));
        var payload = transaction.Encode(Origin);

        // A set or a delete accepts almost any body, so begin after those two.
        for (var other = (int)CommandKind.Transaction; other <= byte.MaxValue; other++)
        {
            payload[17] = (byte)other;
            Assert.Equal(other == (int)transaction.Kind, CommandCodec.IsWellFormed(payload));
        }
    }

    [Fact]
    public void An_unknown_step_kind_is_refused()
    {
        var payload = Transaction.Of(TransactionStep.Touch(Key, 1)).Encode(Origin);
        var kindAt = Array.LastIndexOf(payload, (byte)StepKind.Touch);

        foreach (var unknown in (int[])[0, StepForm.All.Length + 1, byte.MaxValue])
        {
            payload[kindAt] = (byte)unknown;
            Assert.False(CommandCodec.IsWellFormed(payload));
        }
    }

    // A new row can raise this version. But only 'keva cluster upgrade' may end the way back to an older release.
    [Fact]
    public void No_step_raises_the_command_version_of_a_serving_cluster_by_itself() =>
        Assert.InRange(CommandVersions.Automatic, CommandVersions.First, CommandVersions.Floor);
}
