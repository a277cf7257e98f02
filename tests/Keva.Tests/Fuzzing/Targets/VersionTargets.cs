using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Http.Routes.Keys;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Versions;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Store;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>The commands, records and queries of the versions of keys.</summary>
internal static class VersionTargets
{
    private static readonly VersionRule Rule = new("s/", Count: 2, VersionRule.MinBudget);

    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("version command", ApplyCommand, Commands) { Covers = ["VersionCommand.Decode"] },
        new FuzzTarget("version record", ApplyBesideRecord, Records) { Covers = ["VersionKeys.Parse"] },
        new FuzzTarget("HTTP history query", ReadQuery, Queries) { Covers = ["HistoryParameters.TryParse"], Tries = 20_000 },
    ];

    private static IEnumerable<byte[]> Commands() => new VersionCommand[]
    {
        new VersionCommand.Keep(Rule), new VersionCommand.Drop("s/"), new VersionCommand.Purge("s/1"u8.ToArray(), IsPrefix: false),
    }.Select(command => command.Encode());

    // The first byte is the length of the record's key.
    private static IEnumerable<byte[]> Records()
    {
        var (version, rule) = (VersionKeys.Of("s/\0a"u8, 1), SystemKeys.VersionRule("s"u8));
        var value = new KeyVersion(default, 1, KeyChangeKind.Set) { Author = "ann", Time = 1000, Value = "v"u8.ToArray() }.Encode(Rule);
        return [[(byte)version.Length, .. version, .. value], [(byte)rule.Length, .. rule, .. Rule.Encode()]];
    }

    private static IEnumerable<byte[]> Queries() => new[]
    {
        "key=a%2Fb&revision=previous&values=false", "prefix=a/&deleted=true&limit=5&after=17-612f62&consistency=stale", "key=%ff&to=3",
    }.Select(Encoding.ASCII.GetBytes);

    // The log checks only the frame of such a step, so the state machine must survive any content.
    private static FuzzOutcome ApplyCommand(byte[] input, FuzzMeter meter)
    {
        VersionCommand? command;
        using (meter.Measure())
        {
            command = VersionCommand.Decode(input);
        }

        FuzzCheck.That(command is null || command.Encode().AsSpan().SequenceEqual(input), "a command has one encoding");
        Exercise(new TransactionStep(StepKind.ChangeVersions, SystemKeys.VersionRules, input));
        return command is null ? FuzzOutcome.Refused("") : FuzzOutcome.Accepted;
    }

    // A restore brings such records from a file.
    private static FuzzOutcome ApplyBesideRecord(byte[] input, FuzzMeter meter)
    {
        if (input is not [> 1 and var length, ..] || length >= input.Length || !SystemKeys.IsOfVersions(input.AsSpan(1, length)))
        {
            return FuzzOutcome.Refused("no such record");
        }

        var (key, value) = (input.AsMemory(1, length), input.AsMemory(1 + length));
        KeyVersion? version;
        using (meter.Measure())
        {
            version = KeyVersion.From(key.Span, value);
        }

        FuzzCheck.That(version is null || key.Span.SequenceEqual(VersionKeys.Of(version.Key.Span, version.Revision)), "a key has one form");
        Exercise(TransactionStep.Set(key, value));
        return version is null && VersionRule.From(key.Span, value) is null ? FuzzOutcome.Refused("malformed") : FuzzOutcome.Accepted;
    }

    private static void Exercise(TransactionStep step)
    {
        var replica = new StoreReplica();
        replica.Apply(new VersionCommand.Keep(Rule).ToTransaction().Encode(default));
        replica.Set("s/1", "1");
        replica.Apply(Transaction.Of(step).Encode(default));
        replica.Set("s/\0a", "2");
        replica.Delete("s/1");
        replica.Apply(new VersionCommand.Keep(Rule).ToTransaction().Encode(default));
        replica.Apply(new VersionCommand.Drop("s/").ToTransaction().Encode(default));
        replica.Machine.CheckInvariants();
    }

    private static FuzzOutcome ReadQuery(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.Latin1.GetString(input);
        using var measured = meter.Measure();
        if (!HistoryParameters.TryParse(text, maxKeyBytes: 64, isRevert: input.Length % 2 == 0, out var given, out var failure))
        {
            FuzzCheck.That(
                failure is { Error: KevaError.BadRequest or KevaError.KeyTooLarge, Message.Length: > 0 }, "a refusal has a reason");
            return FuzzOutcome.Refused(failure.Message);
        }

        FuzzCheck.That(!SystemKeys.Contains(given.Query.Key.Span), "a query names no record of the store");
        FuzzCheck.That(given.Query is { Limit: >= 1 and <= KeyRange.MaxLimit, Key.Length: <= 64 }, "a query keeps the limits");
        return FuzzOutcome.Accepted;
    }
}
