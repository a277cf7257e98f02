using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Copies;

/// <summary>The copy of one change file. It grows as the original does, and a restore can read it at any time.</summary>
/// <param name="length">The length of the local file, if there is one.</param>
internal sealed class ChangeFileCopy(ChangeFileName name, long length)
{
    private (long Length, UInt128 Hash) verified;
    private bool isChecked;

    /// <summary>The name of the local file.</summary>
    public ChangeFileName Name { get; private set; } = name;

    public long Length { get; private set; } = length;

    /// <summary>Whether the original is finished, and the copy has all of it.</summary>
    public bool IsWhole { get; private set; } = name.IsFinished;

    /// <summary>Why the rest of the original is useless; null unless it is.</summary>
    public string? Damage { get; private set; }

    /// <summary>Whether the copy has all that the node has listed.</summary>
    public bool Has(long bytes) => isChecked && (IsWhole || Length >= bytes);

    /// <param name="isLive">Whether the latest state needs the file. Then even a whole copy is checked once after each start.</param>
    public bool Needs(ChangeFileName original, long bytes, bool isLive)
    {
        if (Damage is not null)
        {
            return false;
        }

        if (IsWhole)
        {
            return isLive && !isChecked;
        }

        return original.IsFinished || !Has(bytes);
    }

    public async Task ContinueAsync(Download download, ChangeFileName original, long bytes)
    {
        // After a crash, the end of the local file may be anything.
        if (!isChecked && Length > 0)
        {
            IsWhole = false;
            TryVerify(download.Disk);
            CutToVerified(download.Disk);
        }

        isChecked = true;
        if (Length < bytes)
        {
            Length = await download.AppendAsync(original.ToString(), Name.ToString(), Length, bytes);
        }

        var damage = Length > 0 ? TryVerify(download.Disk) : null;
        if (damage is not null || (original.IsFinished && Length >= bytes))
        {
            // A node that has crashed leaves a torn frame. An open file may still be put right.
            CutToVerified(download.Disk);
            IsWhole = damage is null;
            Damage = original.IsFinished ? damage : null;
        }

        if (damage is not null && !original.IsFinished)
        {
            throw new BackupException(damage);
        }
    }

    /// <summary>Gives a whole copy its final name.</summary>
    public void Finish(IBackupDisk disk)
    {
        ChangeFolder.Finish(disk, Name);
        Name = Name with { IsFinished = true };
    }

    /// <summary>Returns the damage, if any.</summary>
    private string? TryVerify(IBackupDisk disk)
    {
        using var file = disk.OpenRead(Name.ToString());
        var reader = new ChangeFileReader(file, Name.ToString());
        try
        {
            if (verified.Length > 0)
            {
                reader.Resume(Name.Chain, verified.Length, verified.Hash);
            }
            else
            {
                var header = reader.Begin();
                if (header is null)
                {
                    return null;
                }

                if (header.Chain != Name.Chain || header.Number != Name.Number)
                {
                    return $"{Name} has the content of another change file";
                }
            }

            do
            {
                verified = (reader.Verified, reader.Hash);
            }
            while (reader.Read() is not null);
            verified = (reader.Verified, reader.Hash);
            return null;
        }
        catch (BackupException damage)
        {
            return damage.Message;
        }
    }

    private void CutToVerified(IBackupDisk disk)
    {
        Length = verified.Length;
        using var file = disk.Append(Name.ToString(), Length);
        disk.Sync(file);
    }
}
