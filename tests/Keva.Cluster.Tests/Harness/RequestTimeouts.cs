using Keva.Tests;

namespace Keva.Cluster.Tests.Harness;

/// <summary>How long the nodes under test work on a request.</summary>
internal static class RequestTimeouts
{
    /// <summary>For requests that may need seconds on a busy machine. Limits on time are meant for Keva's own defaults.</summary>
    public static readonly string[] Patient = TimeLimit.AreEnforced ? [] : ["http.request-timeout=18s", "http.leader-wait=15s"];
}
