using Keva.Raft;

namespace Keva.Node.Remoting;

/// <summary>Another node has sent a client's request to a Raft group that is not running on this node.</summary>
[Obsolete("No actor sends this message any more.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RequestNotServed(NodeId From, GroupId Group, long Number);
