using Keva.Node.Gateway;

namespace Keva.Node.Membership;

/// <summary>How a node refuses a request about its cluster before it has entered one.</summary>
internal static class NotInCluster
{
    public static readonly KevaFailure Failure = new(KevaError.Joining, "This node is not yet part of a cluster.");
}
