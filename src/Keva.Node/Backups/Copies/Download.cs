using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Copies;

/// <summary>One short turn of copying from a node. Turns are short, so that a large backup never holds up the latest changes.</summary>
/// <param name="isOver">Says whether the turn's time is up.</param>
internal sealed class Download(IBackupFiles source, IBackupDisk disk, byte[] buffer, Func<bool> isOver, CancellationToken cancellation)
{
    public IBackupDisk Disk => disk;

    public CancellationToken Cancellation => cancellation;

    public bool IsOver => isOver();

    public long Bytes { get; private set; }

    /// <summary>Adds bytes to a local file until it has the wanted length or the turn is over. Returns its new, durable length.</summary>
    /// <exception cref="FileNotFoundException">The node no longer has these bytes.</exception>
    public async Task<long> AppendAsync(string remote, string local, long length, long wanted)
    {
        using var file = disk.Append(local, length);
        if (length == 0)
        {
            disk.SyncName(local);
        }

        do
        {
            var count = await source.ReadAsync(remote, length, buffer, cancellation) ?? 0;
            if (count <= 0)
            {
                throw new FileNotFoundException($"the node no longer has {remote}");
            }

            file.Write(buffer.AsSpan(0, count));
            length += count;
            Bytes += count;
        }
        while (length < wanted && !IsOver);
        disk.Sync(file);
        return length;
    }
}
