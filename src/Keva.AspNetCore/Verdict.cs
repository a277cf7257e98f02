using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;

namespace Keva.AspNetCore;

/// <summary>Whether a request may go on, and otherwise how to answer it.</summary>
internal sealed class Verdict(int status, TimeSpan retryAfter) : RateLimitLease
{
    public static readonly Verdict Admitted = new(StatusCodes.Status200OK, TimeSpan.Zero);
    public static readonly Verdict Uncounted = new(StatusCodes.Status503ServiceUnavailable, TimeSpan.FromSeconds(1));

    // A key expires up to this late. A client that obeys Retry-After must find a new window.
    private static readonly TimeSpan ExpiryDelay = TimeSpan.FromMilliseconds(100);

    public int Status => status;

    /// <summary>How long the window lasts that is used up; null unless the request exceeds the limit.</summary>
    public TimeSpan? WindowLeft { get; private init; }

    public TimeSpan RetryAfter => retryAfter;

    public override bool IsAcquired => status == StatusCodes.Status200OK;

    public override IEnumerable<string> MetadataNames => IsAcquired ? [] : [MetadataName.RetryAfter.Name];

    public static Verdict OverLimit(TimeSpan windowLeft) =>
        new(StatusCodes.Status429TooManyRequests, windowLeft + ExpiryDelay) { WindowLeft = windowLeft };

    public override bool TryGetMetadata(string metadataName, out object? metadata)
    {
        metadata = MetadataNames.Contains(metadataName, StringComparer.Ordinal) ? retryAfter : null;
        return metadata is not null;
    }
}
