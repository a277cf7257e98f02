using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Moments;

/// <summary>
/// Reads the changes that continue a backup, file after file. It stops at the first file that is missing, damaged, or not the successor
/// of the one before. So it never bridges a gap.
/// </summary>
internal sealed class ChainReader : IDisposable
{
    private readonly IBackupDisk disk;
    private readonly Queue<ChangeFileName> files;
    private Stream? stream;
    private ChangeFileReader? reader;
    private ChangeFileName? current;
    private long nextNumber;

    public ChainReader(IBackupDisk disk, ClusterFiles cluster, StoredBackup backup)
    {
        this.disk = disk;
        var link = backup.Description.Chain;
        nextNumber = link?.File ?? 0;
        files = new Queue<ChangeFileName>(cluster.Changes
            .Where(file => ChainLink.IdOf(file.Chain) == link?.Id && file.Number >= nextNumber)
            .OrderBy(file => file.Number));
    }

    /// <summary>Why the chain cannot be read to its end; null if it can.</summary>
    public string? Damage { get; private set; }

    /// <summary>How many frames were read.</summary>
    public long Frames { get; private set; }

    /// <summary>Returns the next frame, which is valid until the next call; null at the end, or at the <see cref="Damage"/>.</summary>
    public ReadOnlyMemory<byte>? Read()
    {
        try
        {
            while (Damage is null)
            {
                if (reader?.Read() is { } frame)
                {
                    Frames++;
                    return frame;
                }

                if (!OpenNext())
                {
                    break;
                }
            }
        }
        catch (IOException exception)
        {
            Damage = exception.Message;
        }

        return null;
    }

    /// <summary>At the end: the last file, if it has its final name, but has lost its end. A crash of its node does that, too.</summary>
    /// <param name="expectsEndMark">False for the files of release 1.1.0, which have none.</param>
    public ChangeFileName? FindCutFile(bool expectsEndMark) =>
        Damage is null && current is { IsFinished: true } && (reader is null || reader.IsTorn || (expectsEndMark && !reader.HasEndMark))
            ? current
            : null;

    /// <summary>After <see cref="Damage"/>: a revision that the chain is known to have reached in its later files; 0 for none.</summary>
    public long FindRevisionBeyond()
    {
        foreach (var name in files.Reverse().Append(current).OfType<ChangeFileName>())
        {
            try
            {
                using var file = Open(name);
                if (new ChangeFileReader(file, name.ToString()).Begin() is { } header && header.Chain == name.Chain)
                {
                    return header.Revision;
                }
            }
            catch (IOException)
            {
                // An earlier file may be whole.
            }
        }

        return 0;
    }

    public void Dispose() => stream?.Dispose();

    private bool OpenNext()
    {
        if (!files.TryDequeue(out var name))
        {
            return false;
        }

        var (previous, previousHash) = (current, reader?.Hash);
        current = name;
        if (name.Number != nextNumber++)
        {
            throw new BackupException($"a change file before {name} is missing");
        }

        stream?.Dispose();
        stream = Open(name);
        reader = new ChangeFileReader(stream, name.ToString());
        if (reader.Begin() is not { } header)
        {
            reader = null;
            return files.Count == 0 ? false : throw new BackupException($"{name} is not whole");
        }

        if ((header.Chain, header.Number) != (name.Chain, name.Number))
        {
            throw new BackupException($"{name} has the content of another change file");
        }

        return previousHash is null || previousHash == header.Previous ? true : throw new BackupException($"{previous} is not whole");
    }

    private Stream Open(ChangeFileName name)
    {
        try
        {
            return disk.OpenRead(name.ToString());
        }
        catch (FileNotFoundException) when (!name.IsFinished)
        {
            return disk.OpenRead((name with { IsFinished = true }).ToString());
        }
    }
}
