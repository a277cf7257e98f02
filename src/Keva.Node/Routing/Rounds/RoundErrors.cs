using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;

namespace Keva.Node.Routing.Rounds;

/// <summary>The errors of requests that span Raft groups.</summary>
internal static class RoundErrors
{
    public static readonly KevaFailure NoCoordinator =
        new(KevaError.NoLeader, "The request needs the main Raft group: no leader was found in time; nothing was done.")
        {
            Obstacle = Obstacle.Moved,
        };

    public static readonly KevaFailure NoAnswer =
        new(KevaError.OutcomeUnknown, "no answer came in time: the write may or may not have happened");

    public static readonly KevaFailure Busy =
        new(KevaError.Busy, "Too many requests over several Raft groups are waiting; nothing was done, try again in a moment.");

    public static readonly KevaFailure TooManyPrefixes = new(
        KevaError.BadRequest,
        $"A transaction over several Raft groups can delete at most {Round.MaxPrefixes} prefixes; nothing was done.");

    public static KevaFailure TooLarge(int limit) => new(
        KevaError.ValueTooLarge,
        $"A transaction over several Raft groups can write {limit} bytes, and test or return as many; nothing was done. "
        + "Split it, or test revisions instead of values.",
        limit);

    public static KevaFailure Unconfirmed(IReadOnlyList<string> groups) => new(
        KevaError.OutcomeUnknown,
        $"The write was decided, but no confirmation came in time from {NameList.JoinSpaces(groups)}. It takes effect there later.");

    public static KevaFailure Needs(string group) =>
        new(KevaError.NotReady, $"The request needs {NameList.JoinSpaces([group])}: it takes no writes now; nothing was done.");
}
