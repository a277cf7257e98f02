using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;

namespace Keva.Node.Contracts.Messages;

/// <summary>Make this write durable. The sender gets <see cref="WritesPersisted"/>.</summary>
internal sealed record PersistWrite(JournalWrite Write);

/// <summary>
/// A durable checkpoint contains everything up to this entry, so the journal may delete the log up to this entry. The entry becomes
/// <see cref="RecoveredLog.Start"/>. <paramref name="Configuration"/> must be the Raft configuration in effect at this entry, and becomes
/// <see cref="RecoveredLog.StartConfiguration"/>. Nothing happens if the log already starts at this entry or later.
/// </summary>
internal sealed record TrimJournal(GroupId Group, EntryId Through, ClusterConfiguration Configuration);

/// <summary>
/// Read the log of a group. The answer is <see cref="JournalRecovered"/>. Send this before the first write, and again only after
/// <see cref="ForgetLog"/>.
/// </summary>
internal sealed record RecoverJournal(GroupId Group);

/// <summary>Read the log of a group, and keep it for a later <see cref="RecoverJournal"/>. The answer is <see cref="LogPeeked"/>.</summary>
internal sealed record PeekLog(GroupId Group);

/// <param name="Log">Null if an actor has already recovered the log.</param>
internal sealed record LogPeeked(RecoveredLog? Log);

/// <summary>
/// Delete the log of a group in which this node no longer has a replica. The journal remembers only the term and the position at which the
/// log ended (<see cref="RecoveredLog.IsForgotten"/>). The answer is a <see cref="WritesPersisted"/> with this <see cref="Sequence"/>.
/// </summary>
internal sealed record ForgetLog(GroupId Group)
{
    /// <summary>
    /// The sequence number in the answer. Ordinary journal writes never have this number, so the answer cannot be mistaken for the
    /// acknowledgement of such a write.
    /// </summary>
    public const long Sequence = 0;
}

internal sealed record JournalRecovered(GroupId Group, RecoveredLog Log);

/// <summary>The journal has failed permanently, so the node must stop. The message says what to do.</summary>
internal sealed class JournalFailedException(string message, Exception inner) : Exception(message, inner);
