namespace Keva.Raft.Log;

/// <summary>The purpose of an entry.</summary>
internal enum EntryKind : byte
{
    /// <summary>
    /// Does nothing. A new leader commits such an entry in order to commit all earlier entries, too (§3.6.2, §6.4). The payload is the
    /// identity of the term; older releases leave it empty.
    /// </summary>
    NoOperation = 0,

    /// <summary>A command for the state machine. Raft does not look at the payload.</summary>
    Command = 1,

    /// <summary>A configuration of the cluster (§4.1). The payload is an encoded <see cref="Membership.ClusterConfiguration"/>.</summary>
    Configuration = 2,
}

/// <summary>An entry of the replicated log. The payload must not be modified after the entry has been created.</summary>
internal readonly record struct LogEntry(LogIndex Index, Term Term, EntryKind Kind, ReadOnlyMemory<byte> Payload)
{
    public EntryId Id => new(Index, Term);

    /// <summary>The size that counts towards byte limits: the payload plus the header that each entry has in a batch.</summary>
    public long Size => Payload.Length + EntryBatchCodec.EntryOverhead;
}
