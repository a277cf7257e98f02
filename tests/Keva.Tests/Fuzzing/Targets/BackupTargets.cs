using System.Security.Cryptography;
using Keva.Node.Copies;
using Keva.Node.Placement.Backups;
using Keva.Store.Backups;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Placement.Backups;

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
    ];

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
