using Keva.Journal.Events;
using Keva.Journal.Storage;
using Keva.Raft;

namespace Keva.Journal.Rows;

/// <summary>One row of the journal's file: an event, plus its position among the events of all groups.</summary>
/// <param name="Number">The number of the row, counted from 1 over all groups.</param>
/// <param name="Group">The Raft group (column <c>persistence_id</c>).</param>
/// <param name="Event">All other columns.</param>
internal readonly record struct JournalRow(long Number, GroupId Group, LogEvent Event)
{
    /// <summary>The checksum over all columns.</summary>
    public uint Checksum()
    {
        var crc = new Crc32C();
        crc.Add(Number);
        crc.Add(Group.Value);
        crc.Add(Event.Sequence);
        crc.Add((long)Event.Kind);
        crc.Add(Event.FirstIndex);
        crc.Add(Event.LastIndex);
        crc.Add(Event.Term);
        crc.Add(Event.Payload.Span);
        return crc.Value;
    }
}
