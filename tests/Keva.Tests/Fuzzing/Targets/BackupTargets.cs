using System.Security.Cryptography;
using System.Text;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Schedule;
using Keva.Store.Backups;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Backups, which may be years old and come from anywhere.</summary>
internal static class BackupTargets
{
    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget(
            "backup",
            ReadBackup,
            () =>
            [
                SampleBackup.Of(SampleBackup.State()),
                SampleBackup.Of(SampleBackup.State(), recordsInPart: 100),
                SampleBackup.Of([]),
                SampleBackup.Of([], SampleBackup.Description with { Spaces = [new("a/", 1, 2, 3, false), new("b/", 2, 0, 0, true)] }),
            ])
        {
            Covers = ["BackupRecord.TryRead", "BackupDescription.Decode"],
            Repair = RepairHash,

            // The buffer for the first part, whatever that part's length.
            Limits = new FuzzLimits { FixedBytes = 2 << 20 },
        },
        new FuzzTarget("backup-name", ReadName, () => ["a-00aa-000017-20261122T031500Z.backup"u8.ToArray()])
        {
            Covers = ["BackupName.Parse"],
        },
    ];

    private static FuzzOutcome ReadName(byte[] input, FuzzMeter meter)
    {
        var file = Encoding.UTF8.GetString(input);
        using var measured = meter.Measure();
        return BackupName.Parse(file, "a-00aa") is null ? FuzzOutcome.Refused("another file") : FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadBackup(byte[] input, FuzzMeter meter)
    {
        using var measured = meter.Measure();
        using var reader = new BackupReader(new MemoryStream(input), "it");
        try
        {
            // A stream in memory never waits.
            reader.BeginAsync(default).GetAwaiter().GetResult();
            while (reader.ReadAsync(default).GetAwaiter().GetResult() is { } records)
            {
                foreach (var record in records)
                {
                    Check(record);
                }
            }

            return FuzzOutcome.Accepted;
        }
        catch (BackupException refusal)
        {
            return FuzzOutcome.Refused(refusal.Message);
        }
    }

    private static void Check(BackupRecord record)
    {
        var kept = record.ToState();
        FuzzCheck.That(BackupRecord.TryOf(kept.View, out var again), "what a backup has goes into the next one");
        var (bytes, bytesAgain) = (new byte[record.Size], new byte[again.Size]);
        record.Write(bytes);
        again.Write(bytesAgain);
        FuzzCheck.Same(bytes, bytesAgain, "a record is the same after a restore and a backup");
    }

    private static void RepairHash(byte[] input)
    {
        if (input.Length > BackupFormat.HashSize)
        {
            var end = input.Length - BackupFormat.HashSize;
            SHA256.HashData(input.AsSpan(0, end), input.AsSpan(end));
        }
    }
}
