using System.Globalization;
using System.Text;
using Keva.Journal.Storage;
using Keva.Node.Contracts;
using Keva.Raft;

namespace Keva.Node.Group.Quarantines;

/// <summary>
/// Notes the last committed entry of each group in a file. The journal does not say which entries are committed, and a checkpoint can be
/// minutes old. Without the notes, a restarted node would let a leader with another history overwrite these minutes. Any thread may use
/// this class.
/// </summary>
internal sealed class CommitNotes(HistoryFiles files)
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<GroupId, EntryId> committed = [];
    private ClusterId cluster;
    private bool hasChanged;

    /// <summary>Ignores a file that is torn, or that was written before a repair gave the cluster a new id.</summary>
    public void Load(ClusterId own)
    {
        lock (gate)
        {
            cluster = own;
            if (files.Committed.Split('\n') is [var notes, var checksum, ..] && checksum == ChecksumOf(notes))
            {
                var numbers = notes.Split([' ', ':', '@'], StringSplitOptions.RemoveEmptyEntries);
                foreach (var note in numbers.Select(number => long.Parse(number, CultureInfo.InvariantCulture)).Chunk(3))
                {
                    committed[new GroupId((uint)note[0])] = new EntryId(new LogIndex(note[1]), new Term(note[2]));
                }
            }
        }
    }

    public EntryId Find(GroupId group)
    {
        lock (gate)
        {
            return committed.GetValueOrDefault(group);
        }
    }

    public void Note(GroupId group, EntryId entry)
    {
        lock (gate)
        {
            if (entry.Index > committed.GetValueOrDefault(group).Index)
            {
                committed[group] = entry;
                hasChanged = true;
            }
        }
    }

    public void Remove(GroupId group)
    {
        lock (gate)
        {
            committed.Remove(group);
        }
    }

    public void SaveChanges()
    {
        lock (gate)
        {
            if (hasChanged)
            {
                var notes = string.Join(' ', committed.Select(note => $"{note.Key}:{note.Value}"));
                hasChanged = !files.TryWriteCommitted($"{notes}\n{ChecksumOf(notes)}\n");
            }
        }
    }

    private string ChecksumOf(string notes) =>
        Crc32C.Append(0, Encoding.UTF8.GetBytes($"{cluster} {notes}")).ToString("x8", CultureInfo.InvariantCulture);
}
