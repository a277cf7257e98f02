using System.Diagnostics.Metrics;
using Keva.Node.State;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics <c>keva_space_…</c>: the spaces of which this node has a replica.</summary>
internal static class SpaceInstruments
{
    public static void Add(Meter meter, Func<IReadOnlyList<SpaceSigns>> spaces)
    {
        meter.CreateObservableGauge("keva_space_keys", () => OfEach(space => space.Statistics.Keys), description: "Keys in the space.");
        meter.CreateObservableGauge(
            "keva_space_bytes", () => OfEach(space => space.Statistics.Bytes), "By", "Bytes of the space's keys and values.");
        meter.CreateObservableGauge(
            "keva_space_is_leader",
            () => OfEach(space => space.View.Leader == space.View.Self ? 1 : 0),
            description: "1 if this node leads the space, otherwise 0.");
        meter.CreateObservableGauge(
            "keva_space_failures_tolerated",
            () => OfEach(space => space.View.Health.Spare),
            description: "How many more members can fail before the space takes no writes. Negative if it takes none now.");

        IEnumerable<Measurement<long>> OfEach(Func<SpaceSigns, long> number) =>
            spaces().Select(space => new Measurement<long>(number(space), new KeyValuePair<string, object?>("space", space.Prefix)));
    }
}
