using Keva.Node.Gateway;
using Keva.Store;

namespace Keva.Node.Routing;

/// <summary>Reads and raises the revisions of Raft groups. A space of null stands for group 0.</summary>
internal interface IGroupRevisions
{
    /// <summary>Reads only the group's revision.</summary>
    Task<ReadOutcome> ReadRevisionAsync(Space? space, ReadConsistency consistency);

    /// <summary>Returns null once the group has at least this revision.</summary>
    Task<KevaFailure?> AdvanceAsync(Space? space, long revision);
}
