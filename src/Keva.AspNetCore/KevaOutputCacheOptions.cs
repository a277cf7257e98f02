namespace Keva.AspNetCore;

/// <summary>The settings of the output cache's store.</summary>
public sealed class KevaOutputCacheOptions
{
    /// <summary>The beginning of all keys. Applications with different prefixes share neither pages nor tags.</summary>
    public string KeyPrefix { get; set; } = "output-cache/";

    /// <summary>How long a request waits for the cluster. After a timeout, no request waits until the cluster answers again.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromMilliseconds(800);

    /// <summary>
    /// A larger page, with its headers and tags, is not cached. The default is 1 MiB, like that of the nodes' <c>store.max-value-bytes</c>.
    /// </summary>
    public int MaxPageBytes { get; set; } = 1024 * 1024;

    /// <summary>The name of the client that <c>AddKeyedKevaClient</c> has added. Null means the client without a name.</summary>
    public string? ClientName { get; set; }
}
