using System.Globalization;
using Akka.Actor;
using Keva.Journal;
using Keva.Raft;

namespace Keva.Node.Journaling;

/// <summary>
/// The journal that stores a node's log: an actor that understands the messages of Akka.Persistence's journals, such as
/// <see cref="Akka.Persistence.WriteMessages"/>. Raft needs the following guarantees, which Akka.Persistence does not require of a journal.
/// Writes become durable in the order in which they arrive, even if several are in progress. The journal confirms a write only when a power
/// failure cannot undo it. While a disk is full or a database is unavailable, the journal waits, and reports this with
/// <see cref="Contracts.Messages.JournalStalled"/> and <see cref="Contracts.Messages.JournalResumed"/>. Any other failure stops the
/// journal.
/// </summary>
/// <param name="Name">The journal's name in error messages.</param>
/// <param name="Props">Creates the actor.</param>
/// <param name="Statistics">Returns the journal's counters. Can be called from any thread.</param>
internal sealed record JournalPlugin(string Name, Props Props, Func<JournalStatistics> Statistics)
{
    private const string Prefix = "keva-log-";

    /// <summary>
    /// The log's persistence id. It contains the node's id, which is random and stored in the node's directory. So if two nodes use one
    /// database by mistake, they do not read each other's votes.
    /// </summary>
    public static string PersistenceIdOf(NodeId node, GroupId group) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{node}-{group.Value}");

    /// <exception cref="ArgumentException">The argument is not the persistence id of a Raft log.</exception>
    public static GroupId GroupOf(string persistenceId) =>
        persistenceId.StartsWith(Prefix, StringComparison.Ordinal)
        && uint.TryParse(
            persistenceId.AsSpan(persistenceId.LastIndexOf('-') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var group)
            ? new GroupId(group)
            : throw new ArgumentException(
                $"'{persistenceId}' is no log of Keva's, and this journal keeps nothing else", nameof(persistenceId));
}
