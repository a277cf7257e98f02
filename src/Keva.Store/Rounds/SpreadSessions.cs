using Keva.Store.Commands;

namespace Keva.Store.Rounds;

/// <summary>
/// Sessions with keys outside of group 0. Group 0 notes the groups of such keys, and not the keys' names. So a group can delete or
/// overwrite a session's key by itself, and leaves no outdated note for each key.
/// </summary>
internal static class SpreadSessions
{
    public static bool IsEndedBy(in TransactionStep step, out UInt128 session) =>
        SystemKeys.IsSession(step.Key.Span, out session) && step.Kind == StepKind.Delete;

    /// <summary>In group 0: notes that the group may have keys of the session, unless the session has ended.</summary>
    public static void Note(RecordTable table, UInt128 session, string group, long revision)
    {
        var known = table.Derived.Rounds.SessionGroups.TryGetValue(session, out var names) ? names : [];
        if (group.Length > 0 && !known.Contains(group, StringComparer.Ordinal) && table.Records.TryGet(SystemKeys.Session(session), out _))
        {
            var groups = RoundCodec.EncodeGroups([.. known, group]);
            table.Set(SystemKeys.SessionGroups(session), groups, new Lifetime(0, session), revision, out _);
        }
    }

    /// <summary>Whether group 0 alone cannot delete all keys of the session now.</summary>
    public static bool NeedsRound(RecordTable table, UInt128 session) =>
        table.Derived.Rounds.GroupsOf(session, table.Derived.Spaces).Any() || HasMovingKeys(table, session);

    public static bool HasMovingKeys(RecordTable table, UInt128 session) =>
        table.Derived.Spaces is { IsInRepair: false, StoredLayout.Slice: { } slice }
        && table.Derived.Lifetimes.KeysOf(session).Exists(key => slice.Keys.Contains(key.Span));

    /// <summary>Removes the session's keys from a table that lacks the session's record. Returns whether there were any.</summary>
    public static bool RemoveKeys(RecordTable table, UInt128 session, long revision, Predicate<ReadOnlyMemory<byte>> mayRemove)
    {
        var keys = table.Derived.Lifetimes.KeysOf(session).FindAll(mayRemove);
        keys.ForEach(key => table.Remove(key.Span, KeyChangeKind.Ended, revision));
        return keys.Count > 0;
    }
}
