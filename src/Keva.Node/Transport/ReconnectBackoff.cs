namespace Keva.Node.Transport;

/// <summary>The pause doubles with each failure. It has a random part, so that nodes do not all connect at the same moment.</summary>
internal static class ReconnectBackoff
{
    public static TimeSpan After(int failures, TransportSettings settings, Random random)
    {
        var doubled = settings.ReconnectBackoffMin * Math.Pow(2, Math.Min(failures - 1, 16));
        return (doubled < settings.ReconnectBackoffMax ? doubled : settings.ReconnectBackoffMax) * (0.5 + random.NextDouble() / 2);
    }
}
