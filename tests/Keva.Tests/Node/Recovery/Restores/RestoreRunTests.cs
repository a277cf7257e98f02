using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Recovery.Restores;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery.Restores;

/// <summary>A backup fills the state machines of group 0 and three parts.</summary>
public sealed class RestoreRunTests
{
    private static readonly byte[] Token = [0xff, (byte)'k', (byte)'x'];

    private readonly Lock gate = new();
    private readonly Dictionary<string, StateMachine> groups = new(StringComparer.Ordinal);
    private readonly CheckpointRecord[] records =
    [
        .. Enumerable.Range(100, 300).Select(number =>
            new CheckpointRecord(Encoding.UTF8.GetBytes(FormattableString.Invariant($"k{number}")), new byte[10_000], 3, 4, 2)),
    ];

    public RestoreRunTests()
    {
        var rules = new LayoutRules([new LayoutRule("", Home.Spread(3)), new LayoutRule("main/", Home.Main)]);
        var layout = new Layout(1, rules.Map, rules);
        foreach (var name in layout.Groups)
        {
            groups[name] = new StateMachine();
            groups[name].Reset(name, layout);
        }
    }

    private Layout Layout => groups[""].Spaces.StoredLayout!;

    [Fact]
    public async Task Restored_keys_keep_their_revisions_and_every_group_continues_at_a_higher_revision()
    {
        Assert.Null(await RestoreAsync(SampleBackup.Of([.. records, new CheckpointRecord(Token, "t"u8.ToArray(), 1, 1, 1)])));

        AssertRestored();
        Assert.True(groups[""].TryGet(Token, out _));
    }

    [Fact]
    public async Task An_interrupted_restore_blocks_all_keys_and_resumes_only_with_the_same_backup()
    {
        var backup = SampleBackup.Of(records);

        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(backup[..^100_000]));

        Assert.Contains(groups.Values, group => group.Count > 0);
        Assert.All(groups.Values, group => Assert.DoesNotContain(records, record => group.Spaces.Serves(record.Key.Span)));
        var other = SampleBackup.Of(records, SampleBackup.Description with { Revision = 99 });
        Assert.Contains("another empty cluster", (await RestoreAsync(other))!.Message, StringComparison.Ordinal);
        Assert.Null(await RestoreAsync(backup));
        AssertRestored();
    }

    [Fact]
    public async Task A_key_written_just_before_a_restore_aborts_the_restore_and_stays_readable()
    {
        var key = "early"u8.ToArray();
        var owner = Layout.OwnerOf(key);
        await TransactAsync(owner, Transaction.Of(TransactionStep.Set(key, key)));

        Assert.Equal(RestoreRun.HasKeys, await RestoreAsync(SampleBackup.Of(records)));

        Assert.True(groups[owner].Spaces.Serves(key));
        Assert.Equal(1, groups.Values.Sum(group => group.Count));
    }

    [Fact]
    public void A_restore_spreads_keys_over_the_new_number_of_parts_and_keeps_spaces()
    {
        var spread = SampleBackup.Description with { Rules = [new BackupRule("order/", "", Parts: 9, "/")] };
        var plain = SampleBackup.Description with { Spaces = [new BackupSpace("shop/", 1, 1, 1, IsMissing: false)] };

        Assert.Equal([new LayoutRule("order/", Home.Spread(4, "order/", "/"))], SpreadRestore.RulesOf(spread, parts: 4).All.ToArray());
        Assert.Equal(
            [new LayoutRule("", Home.Spread(4)), new LayoutRule("akka-lease/", Home.Main), new LayoutRule("shop/", Home.In("shop/"))],
            SpreadRestore.RulesOf(plain, parts: 4).All.ToArray());
    }

    private void AssertRestored()
    {
        Assert.Equal(records.Length, groups.Values.Sum(group => group.Count));
        Assert.All(groups.Values, group => Assert.InRange(group.Revision, 1_000_000_000_000, long.MaxValue));
        foreach (var record in records)
        {
            var owner = groups[Layout.OwnerOf(record.Key.Span)];
            Assert.True(owner.Spaces.Serves(record.Key.Span));
            Assert.True(owner.TryGet(record.Key.Span, out var stored));
            var kept = CheckpointRecords.From(stored);
            Assert.Equal((3, 4, 2, 10_000), (kept.CreateRevision, kept.ModRevision, kept.Version, kept.Value.Length));
        }
    }

    private async Task<KevaFailure?> RestoreAsync(byte[] backup)
    {
        using var reader = new BackupReader(new MemoryStream(backup), "the backup");
        var description = await reader.BeginAsync(default);
        return await new RestoreRun(TransactAsync, () => Task.FromResult<Layout?>(Layout), TimeProvider.System)
            .RunAsync(Layout, reader, description, default);
    }

    private Task<WriteOutcome> TransactAsync(string group, Transaction transaction)
    {
        lock (gate)
        {
            var state = groups[group];
            var command = transaction.Encode(new ProposalOrigin(1, (ulong)state.AppliedIndex + 1));
            Assert.InRange(command.Length, 1, 260 << 10);
            var result = state.Apply(state.AppliedIndex + 1, 1, command).Transaction;
            return Task.FromResult(new WriteOutcome { Transaction = result });
        }
    }
}
