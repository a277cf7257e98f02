namespace Keva.Serf.Coordinates;

/// <summary>
/// Computes this node's coordinate from the round-trip times of its pings, and remembers the coordinates of other nodes. The algorithm is
/// Vivaldi with height vectors, extended by the adjustment term and the gravity of Ledlie et al. 2007. The constants are Serf's.
/// </summary>
internal sealed class CoordinateTracker(Random random)
{
    private const double ErrorStep = 0.25;
    private const double PositionStep = 0.25;
    private const double Gravity = 150;
    private const double ZeroThreshold = 1e-6;
    private const int AdjustmentWindow = 20;
    private const int LatencyWindow = 3;

    private static readonly TimeSpan MaxRoundTrip = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Coordinate> others = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Queue<double>> latencies = new(StringComparer.Ordinal);
    private readonly double[] adjustments = new double[AdjustmentWindow];
    private int nextAdjustment;

    public Coordinate Own { get; private set; } = Coordinate.Origin;

    /// <summary>
    /// Updates this node's coordinate after a ping. The parameter <paramref name="other"/> is the coordinate that the pinged node has
    /// reported.
    /// </summary>
    public void Observe(string node, Coordinate other, TimeSpan roundTrip)
    {
        if (roundTrip < TimeSpan.Zero || roundTrip > MaxRoundTrip)
        {
            return;
        }

        var seconds = Math.Max(ZeroThreshold, Median(node, roundTrip.TotalSeconds));
        Move(other, seconds);
        Adjust(other, seconds);
        var distanceToOrigin = Own.DistanceTo(Coordinate.Origin);
        Own = Own.ApplyForce(-Math.Pow(distanceToOrigin / Gravity, 2), Coordinate.Origin, random);
        Own = Own.IsValid ? Own : Coordinate.Origin;
        others[node] = other;
    }

    /// <summary>Estimates how long a message takes to the node and back; null if the node's coordinate is unknown.</summary>
    public TimeSpan? Estimate(string node) => others.TryGetValue(node, out var other) ? Estimate(Own, other) : null;

    /// <summary>Estimates how long a round trip from this node to itself would take over the network.</summary>
    public TimeSpan? EstimateToSelf() => Estimate(Own, Own);

    /// <summary>Estimates how long a message takes from one node to another and back; null if a coordinate is unknown.</summary>
    public TimeSpan? Estimate(string from, string to) =>
        others.TryGetValue(from, out var one) && others.TryGetValue(to, out var other) ? Estimate(one, other) : null;

    public void Forget(string node)
    {
        others.Remove(node);
        latencies.Remove(node);
    }

    private static TimeSpan? Estimate(Coordinate from, Coordinate to) =>
        from.DistanceTo(to) is var seconds && seconds < MaxRoundTrip.TotalSeconds ? TimeSpan.FromSeconds(seconds) : null;

    /// <summary>
    /// Returns the median of the last three round-trip times to the node, so that a single slow answer does not move this node's
    /// coordinate.
    /// </summary>
    private double Median(string node, double seconds)
    {
        if (!latencies.TryGetValue(node, out var recent))
        {
            latencies[node] = recent = new Queue<double>(LatencyWindow + 1);
        }

        recent.Enqueue(seconds);
        if (recent.Count > LatencyWindow)
        {
            recent.Dequeue();
        }

        return recent.Order().ElementAt(recent.Count / 2);
    }

    private void Move(Coordinate other, double seconds)
    {
        var distance = Own.DistanceTo(other);
        var relativeError = Math.Abs(distance - seconds) / seconds;
        var weight = Own.Error / Math.Max(ZeroThreshold, Own.Error + other.Error);
        var error = ErrorStep * weight * relativeError + Own.Error * (1 - ErrorStep * weight);
        var force = PositionStep * weight * (seconds - distance);
        Own = (Own with { Error = Math.Min(Coordinate.MaxError, error) }).ApplyForce(force, other, random);
    }

    private void Adjust(Coordinate other, double seconds)
    {
        adjustments[nextAdjustment] = seconds - Own.RawDistanceTo(other);
        nextAdjustment = (nextAdjustment + 1) % AdjustmentWindow;
        Own = Own with { Adjustment = adjustments.Sum() / (2 * AdjustmentWindow) };
    }
}
