using Keva.Node.Gateway;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Reads and raises the revisions of Raft groups.</summary>
internal interface IGroupRevisions
{
    /// <summary>Reads only the group's revision.</summary>
    Task<ReadOutcome> ReadRevisionAsync(RaftGroup group, ReadConsistency consistency);

    /// <summary>Returns null once the group has at least this revision.</summary>
    Task<KevaFailure?> AdvanceAsync(RaftGroup group, long revision);
}
