using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;

namespace Keva.Journal.Events;

/// <summary>Builds the log of one group from its events. The events must arrive in order.</summary>
internal sealed class GroupReplay(GroupId group)
{
    // Consecutive entries up to the end of the log. Until an event says where the log starts, the list begins with the first entry that any
    // replayed event contains.
    private readonly List<LogEntry> entries = [];

    public GroupTail Tail { get; } = new(group);

    /// <summary>Returns null if the event continues the log; otherwise returns what is wrong with the event.</summary>
    public string? Apply(LogEvent next)
    {
        if (Tail.Apply(next) is { } problem)
        {
            return problem;
        }

        switch (next.Kind)
        {
            case LogEventKind.Entries:
                return Append(next);
            case LogEventKind.Reset:
                entries.Clear();
                return null;
            case LogEventKind.Trim:
                return Trim(next);
            default:
                return null;
        }
    }

    /// <summary>Returns the log. Call this only after <see cref="GroupTail.CheckComplete"/> has found nothing missing.</summary>
    public RecoveredLog Finish() => new(Tail.HardState, Tail.Start ?? EntryId.Zero, Tail.StartConfiguration, entries);

    private string? Append(LogEvent next)
    {
        if (!EntryBatchCodec.TryDecode(next.Payload, out var batch) || batch.Length == 0)
        {
            return "its entries are malformed";
        }

        if (batch[0].Index.Value != next.FirstIndex || batch[^1].Index.Value != next.LastIndex || batch[^1].Term.Value != next.Term)
        {
            return $"it holds the entries {batch[0].Id} to {batch[^1].Id}, but its columns say otherwise";
        }

        if (entries.Count > 0)
        {
            var kept = (int)Math.Max(0, next.FirstIndex - entries[0].Index.Value);
            entries.RemoveRange(kept, entries.Count - kept);
        }

        var previousTerm = entries.Count > 0 ? entries[^1].Term : Tail.Start?.Term ?? Term.Zero;
        if (batch[0].Term < previousTerm)
        {
            return $"its first entry is {batch[0].Id}, but the entry before it has term {previousTerm}";
        }

        entries.AddRange(batch);
        return null;
    }

    private string? Trim(LogEvent next)
    {
        if (entries.Count == 0)
        {
            return null;
        }

        var dropped = (int)Math.Max(0, next.LastIndex - entries[0].Index.Value + 1);
        if (dropped > 0 && entries[dropped - 1].Term.Value != next.Term)
        {
            return $"it trims the log through {next.LastIndex}@{next.Term}, and the entry there is {entries[dropped - 1].Id}";
        }

        entries.RemoveRange(0, dropped);
        return null;
    }
}
