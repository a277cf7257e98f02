using System.Globalization;
using System.Text;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Tests.Store;

public sealed class CounterTests
{
    private static readonly ProposalOrigin Origin = new(1, 1);

    private readonly StoreReplica replica = new();

    [Theory]
    [InlineData(null, 1, "1")]
    [InlineData(null, 0, "0")]
    [InlineData("41", 1, "42")]
    [InlineData("007", -10, "-3")]
    [InlineData("-1", long.MinValue + 1, "-9223372036854775808")]
    [InlineData("-9223372036854775808", long.MaxValue, "-1")]
    public void An_increment_stores_and_returns_the_sum_in_decimal_digits(string? before, long amount, string after)
    {
        if (before is not null)
        {
            replica.Set("n", before);
        }

        var result = Apply(Increment("n", amount));

        Assert.Equal((after, after), (Encoding.UTF8.GetString(result.Steps[0].Value.Span), ValueOf("n")));
    }

    [Theory]
    [InlineData("", 1, TransactionRefusal.NotAnInteger)]
    [InlineData("-", 1, TransactionRefusal.NotAnInteger)]
    [InlineData("+1", 1, TransactionRefusal.NotAnInteger)]
    [InlineData("1\n", 1, TransactionRefusal.NotAnInteger)]
    [InlineData("1\0", 1, TransactionRefusal.NotAnInteger)]
    [InlineData("1.0", 1, TransactionRefusal.NotAnInteger)]
    [InlineData("٣", 1, TransactionRefusal.NotAnInteger)]
    [InlineData("9223372036854775808", -1, TransactionRefusal.NotAnInteger)]
    [InlineData("9223372036854775807", 1, TransactionRefusal.Overflow)]
    [InlineData("-1", long.MinValue, TransactionRefusal.Overflow)]
    public void A_refused_increment_changes_nothing_in_its_whole_transaction(string before, long amount, TransactionRefusal refusal)
    {
        replica.Set("n", before);

        Assert.Equal(refusal, Apply(TransactionStep.Set(Bytes("other"), default), Increment("n", amount)).Refusal);

        Assert.Equal((before, null, 1L), (ValueOf("n"), ValueOf("other"), replica.Machine.Revision));
    }

    [Fact]
    public void Random_transactions_match_a_sequential_all_or_nothing_model()
    {
        string[] values = ["0", "-5", "x", "9223372036854775800"];
        long[] amounts = [1, -7, long.MaxValue, long.MinValue];
        var (random, model, refusals) = (new Random(1), new Dictionary<string, string>(StringComparer.Ordinal), 0);
        for (var round = 0; round < 5_000; round++)
        {
            var (steps, after, isValid) = (new List<TransactionStep>(), model.ToDictionary(StringComparer.Ordinal), true);
            for (var left = random.Next(1, 6); left > 0; left--)
            {
                var (key, choice) = (random.Next(2) == 0 ? "a" : "b", random.Next(4));
                switch (random.Next(4))
                {
                    case 0:
                        steps.Add(TransactionStep.Set(Bytes(key), Bytes(after[key] = values[choice])));
                        break;
                    case 1:
                        steps.Add(TransactionStep.Delete(Bytes(key)));
                        after.Remove(key);
                        break;
                    default:
                        steps.Add(Increment(key, amounts[choice]));
                        isValid &= decimal.TryParse(after.GetValueOrDefault(key, "0"), CultureInfo.InvariantCulture, out var count)
                            && count + amounts[choice] is >= long.MinValue and <= long.MaxValue;
                        after[key] = (count + amounts[choice]).ToString(CultureInfo.InvariantCulture);
                        break;
                }
            }

            Assert.Equal(isValid, Apply([.. steps]).Refusal == TransactionRefusal.None);
            (model, refusals) = isValid ? (after, refusals) : (model, refusals + 1);
            Assert.Equal((model.GetValueOrDefault("a"), model.GetValueOrDefault("b")), (ValueOf("a"), ValueOf("b")));
        }

        Assert.InRange(refusals, 500, 4_500);
        replica.Machine.CheckInvariants();
    }

    [Fact]
    public void A_retried_increment_is_applied_once_and_returns_the_first_result()
    {
        var first = (Transaction.Of(Increment("n", 5)) with { IdempotencyKey = Bytes("once") }).Encode(Origin);
        replica.Apply(first);
        Apply(Increment("n", 100));

        var again = replica.Apply(first).Transaction!;

        Assert.Equal(("5", "105"), (Encoding.UTF8.GetString(again.Steps[0].Value.Span), ValueOf("n")));
    }

    [Fact]
    public void Only_the_increment_that_creates_a_counter_sets_its_deadline()
    {
        Apply(Increment("window", 1) with { TimeToLive = 1_000 }, Increment("total", 1));

        Apply(Increment("window", 1));
        Apply(Increment("window", 1) with { TimeToLive = 9_000 }, Increment("total", 1) with { TimeToLive = 9_000 });

        Assert.Equal((1_000, 0), (replica.Get("window")!.Value.Lifetime.EndsAt, replica.Get("total")!.Value.Lifetime.EndsAt));
    }

    [Fact]
    public void Only_a_new_counter_counts_as_data_growth()
    {
        replica.Set("old", "9");

        Assert.True(Growth.Measure(Transaction.Of(Increment("new", 1)).Encode(Origin), replica.Machine).Data > 0);
        Assert.Equal(0, Growth.Measure(Transaction.Of(Increment("old", 1)).Encode(Origin), replica.Machine).Data);
    }

    [Fact]
    public void The_wanted_command_version_follows_its_system_key()
    {
        Apply(TransactionStep.Set(SystemKeys.WantedVersion, new byte[] { 7, 0 }));
        Assert.Equal(7, replica.Machine.WantedCommands);

        Apply(TransactionStep.Delete(SystemKeys.WantedVersion));
        Assert.Equal(CommandVersions.Automatic, replica.Machine.WantedCommands);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static TransactionStep Increment(string key, long amount) => TransactionStep.Increment(Bytes(key), amount);

    private string? ValueOf(string key) => replica.Get(key) is { } record ? Encoding.UTF8.GetString(record.Value.Span) : null;

    private TransactionResult Apply(params TransactionStep[] steps) =>
        replica.Apply(new Transaction([], [.. steps], []).Encode(Origin)).Transaction!;
}
