using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Services.Operations;

namespace Keva.Simulator.World;

/// <summary>Takes a backup from a simulated node, as its route would send it.</summary>
internal static class BackupDownload
{
    /// <summary>Returns null if the backup fails.</summary>
    public static async Task<byte[]?> BackUpAsync(this OperatorServices services, TimeProvider clock)
    {
        var opening = await services.Backups.OpenAsync(skipsUnavailable: false, CancellationToken.None);
        using var snapshot = opening.Snapshot;
        if (snapshot is null)
        {
            return null;
        }

        using var writer = new BackupWriter();
        List<byte> file = [.. writer.Begin(opening.Describe(services.Views.Current, clock.GetUtcNow())).Span];
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            var reading = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
            snapshot.Read(number, reading.SetResult);
            if ((await reading.Task).Chunk is not { } chunk)
            {
                return null;
            }

            isLast = chunk.IsLast;
            file.AddRange(writer.Add(chunk.Records).Span);
        }

        return [.. file, .. writer.End().Span];
    }
}
