namespace Keva.ServiceDiscovery.Resolving;

/// <summary>
/// What a caller believes about one service. An outage or a restore may end the sessions of healthy instances, which need time to register
/// again. So the endpoints from before an outage count beside the listed ones for a while.
/// </summary>
/// <param name="graceTime">How long the old endpoints count after the outage.</param>
internal sealed class KnownEndpoints(TimeSpan graceTime, TimeProvider clock)
{
    private readonly Dictionary<string, Uri[]> listed = new(StringComparer.Ordinal);
    private Uri[] old = [];
    private long? backSince;

    /// <summary>Sorted, so that equal sets are equal lists.</summary>
    public Uri[] Current =>
    [
        .. listed.Values.SelectMany(static endpoints => endpoints).Concat(GraceLeft == TimeSpan.Zero ? [] : old)
            .Distinct()
            .OrderBy(static url => url.AbsoluteUri, StringComparer.Ordinal),
    ];

    /// <summary>How long the old endpoints still count; null during an outage.</summary>
    public TimeSpan? GraceLeft =>
        backSince is { } since ? TimeSpan.FromTicks(Math.Max(0, (graceTime - clock.GetElapsedTime(since)).Ticks)) : null;

    public void OnOutage() => (old, backSince) = (Current, null);

    /// <summary>A list of all keys ends an outage.</summary>
    public void OnListed(IEnumerable<(string Key, string Value)> keys)
    {
        listed.Clear();
        foreach (var (key, value) in keys)
        {
            OnChanged(key, value);
        }

        backSince ??= clock.GetTimestamp();
    }

    /// <param name="value">Null if the key is gone.</param>
    public void OnChanged(string key, string? value)
    {
        if (value is null)
        {
            listed.Remove(key);
        }
        else
        {
            listed[key] = ServiceKeys.EndpointsIn(value);
        }
    }
}
