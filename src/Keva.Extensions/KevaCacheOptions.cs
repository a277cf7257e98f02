namespace Keva.Extensions;

/// <summary>The settings of the cache.</summary>
public sealed class KevaCacheOptions
{
    /// <summary>The key prefix of all cache entries. Applications with different instance names do not see each other's entries.</summary>
    public string InstanceName { get; set; } = "cache/";

    /// <summary>The name of the client that <c>AddKeyedKevaClient</c> has added. Null means the client without a name.</summary>
    public string? ClientName { get; set; }

    /// <summary>
    /// How long one call of the cache may take before it fails. After such a failure, all calls fail at once until the cluster is available
    /// again. Failing at once is better for the application than waiting for a cache that does not answer. Nearly all leader elections
    /// finish within the default timeout, so calls normally do not fail during an election.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromMilliseconds(900);
}
