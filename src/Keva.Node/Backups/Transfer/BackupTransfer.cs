using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;

namespace Keva.Node.Backups.Transfer;

/// <summary>Takes the next bytes of a backup. The bytes are valid until the task ends.</summary>
/// <param name="timeLeft">How much longer the receiver may keep the snapshot open (<see cref="BackupThrottle.TimeLeft"/>).</param>
internal delegate Task SendBackupBytes(ReadOnlyMemory<byte> bytes, TimeSpan timeLeft);

/// <summary>Turns a snapshot into a backup, at the pace of a <see cref="BackupThrottle"/>. Only one chunk at a time is in memory.</summary>
internal static class BackupTransfer
{
    /// <summary>Returns the number of records in the backup.</summary>
    /// <exception cref="BackupException">The snapshot cannot be read.</exception>
    public static async Task<long> RunAsync(
        ICheckpointSnapshot snapshot,
        BackupDescription description,
        SendBackupBytes send,
        TimeProvider clock,
        CancellationToken cancellation)
    {
        var throttle = new BackupThrottle();
        using var writer = new BackupWriter();
        await SendAsync(writer.Begin(description));
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            var begin = clock.GetTimestamp();
            var reading = await ReadAsync(snapshot, number).WaitAsync(cancellation);
            var chunk = reading.Chunk ?? throw new BackupException(reading.Problem!.Message);
            isLast = chunk.IsLast;
            var bytes = writer.Add(chunk.Records);
            var rest = throttle.DelayAfter(clock.GetElapsedTime(begin));
            await SendAsync(bytes);
            if (rest > TimeSpan.Zero && !isLast)
            {
                await Task.Delay(rest, clock, cancellation);
            }
        }

        await SendAsync(writer.End());
        return writer.Count;

        async Task SendAsync(ReadOnlyMemory<byte> frame)
        {
            var start = clock.GetTimestamp();
            await send(frame, throttle.TimeLeft);
            throttle.OnSent(frame.Length, clock.GetElapsedTime(start));
        }
    }

    private static async Task<ChunkReading> ReadAsync(ICheckpointSnapshot snapshot, long number)
    {
        var reading = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
        snapshot.Read(number, reading.SetResult);
        return await reading.Task;
    }
}
