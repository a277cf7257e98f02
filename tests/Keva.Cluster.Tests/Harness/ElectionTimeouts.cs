using Keva.Tests;

namespace Keva.Cluster.Tests.Harness;

/// <summary>
/// The election timeouts of the nodes under test. Limits on time are meant for Keva's own default, so neither timeout applies while
/// <see cref="TimeLimit.AreEnforced"/>.
/// </summary>
internal static class ElectionTimeouts
{
    /// <summary>The default of <see cref="ClusterUnderTest"/>. A leader stays, even if a busy machine stalls it for a moment.</summary>
    public static readonly string[] Relaxed = TimeLimit.AreEnforced ? [] : ["raft.election-timeout=3s"];

    /// <summary>For tests in which a group may lose its leader. The election ends before a request stops waiting for a leader.</summary>
    public static readonly string[] Quick = TimeLimit.AreEnforced ? [] : ["raft.election-timeout=1s"];
}
