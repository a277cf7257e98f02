using Microsoft.AspNetCore.Http;

namespace Keva.AspNetCore;

/// <summary>The settings of a rate limit.</summary>
public sealed class KevaRateLimiterOptions
{
    /// <summary>How many requests of one partition all instances together admit in a window. You must set this.</summary>
    public int PermitLimit { get; set; }

    /// <summary>The length of a window: from a second to a year. A window begins with its first request.</summary>
    public TimeSpan Window { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns whose request this is, such as a user's name. Each result has its own limit. The cluster sees only a hash of the
    /// result. Requests without a result share one limit, and so do all requests without this function.
    /// </summary>
    public Func<HttpContext, string?>? PartitionBy { get; set; }

    /// <summary>
    /// For how many partitions one instance creates counters in the cluster within a window. <see cref="FailOpen"/> decides about the
    /// requests of further partitions.
    /// </summary>
    public int MaxPartitions { get; set; } = 100_000;

    /// <summary>
    /// Whether the instance itself counts the requests that the cluster cannot count. Each instance then admits up to
    /// <see cref="PermitLimit"/> requests of a partition. If false, these requests get 503.
    /// </summary>
    public bool FailOpen { get; set; } = true;

    /// <summary>How long a request waits for the cluster. After a timeout, no request waits until the cluster answers again.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromMilliseconds(800);

    /// <summary>The counters' keys begin with this text, the policy's name and a slash.</summary>
    public string KeyPrefix { get; set; } = "limits/";

    /// <summary>The name of the client that <c>AddKeyedKevaClient</c> has added. Null means the client without a name.</summary>
    public string? ClientName { get; set; }
}
