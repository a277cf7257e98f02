using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Group.Checkpoints;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Backups.Files;

/// <summary>A small store with a record of each kind, and backups of it.</summary>
internal static class SampleBackup
{
    public const long EndOfDraft = 3_000_000_000_000;

    public static readonly BackupDescription Description = new(
        "demo", "00000000000000aa", "host1", new DateTime(2026, 1, 2, 12, 0, 0, DateTimeKind.Utc), 7, "0.1.0");

    /// <summary>The keys that a backup of the store contains. One of them expires.</summary>
    public static readonly string[] Kept = ["a", "draft", "список"];

    /// <summary>A state with user keys, a stored answer and a session. One key and one place in a queue expire with the session.</summary>
    public static StateMachine State()
    {
        var state = new StateMachine();
        Apply(state, new SetCommand("a"u8.ToArray(), "1"u8.ToArray()));
        Apply(state, new SetCommand("a"u8.ToArray(), "2"u8.ToArray()));
        Apply(state, new SetCommand(Encoding.UTF8.GetBytes("список"), default));
        Apply(state, Timed(TransactionStep.Set("draft"u8.ToArray(), new byte[] { 0xff, 0 }) with { TimeToLive = EndOfDraft - 5 }));
        Apply(state, Timed(TransactionStep.Set(SystemKeys.Session(1), new byte[8]) with { TimeToLive = 5_000 }));
        Apply(state, Timed(TransactionStep.Set("owned"u8.ToArray(), "x"u8.ToArray()) with { Session = 1 }));
        Apply(state, Timed(TransactionStep.Set("b"u8.ToArray(), "y"u8.ToArray())) with { IdempotencyKey = "i"u8.ToArray() });
        Apply(state, new DeleteCommand("b"u8.ToArray()));
        return state;
    }

    public static byte[] Of(StateMachine state, int recordsInPart = 2) =>
        Of(
            state.From(default).Select(CheckpointRecords.From),
            Description.WithVersioned(state.Spaces.VersionRules.Prefixes) with { Revision = Math.Max(1, state.Revision) },
            recordsInPart);

    public static byte[] Of(IEnumerable<CheckpointRecord> records, BackupDescription? description = null, int recordsInPart = 2)
    {
        using var writer = new BackupWriter();
        using var backup = new MemoryStream();
        backup.Write(writer.Begin(description ?? Description).Span);
        foreach (var part in records.Chunk(recordsInPart))
        {
            backup.Write(writer.Add(part).Span);
        }

        backup.Write(writer.End().Span);
        return backup.ToArray();
    }

    /// <summary>Reads the whole backup, and returns one line for each record.</summary>
    public static async Task<List<string>> ReadAsync(byte[] backup)
    {
        using var reader = new BackupReader(new MemoryStream(backup), "the backup");
        await reader.BeginAsync(default);
        var lines = new List<string>();
        while (await reader.ReadAsync(default) is { } records)
        {
            foreach (var record in records)
            {
                lines.Add(
                    $"{Encoding.UTF8.GetString(record.Key)}={Convert.ToHexString(record.Value)} "
                    + $"{record.CreateRevision}/{record.ModRevision}/{record.Version} {record.EndsAt}");
            }
        }

        Assert.Equal(lines.Count, reader.Count);
        Assert.Equal(backup.Length, reader.Length);
        return lines;
    }

    private static Transaction Timed(TransactionStep step) => Transaction.Of(step) with { Time = 5 };

    private static void Apply(StateMachine state, ICommand command) =>
        state.Apply(state.AppliedIndex + 1, 1, command.Encode(new ProposalOrigin(1, (ulong)state.AppliedIndex + 1)));
}
