using System.Globalization;
using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>How fit a member is to lead, by the member's own measurements.</summary>
/// <param name="SyncMilliseconds">How long a write to the member's disk takes; null unless the disk is slow.</param>
internal readonly record struct MemberFitness(Handicap Handicap, long? SyncMilliseconds = null)
{
    /// <summary>Whether the member answers heartbeats, but serves no requests.</summary>
    public bool IsStalled => Handicap >= Handicap.Stuck;

    /// <summary>The word for the handicap in JSON and in metrics; null for none.</summary>
    public string? Label => Handicap switch
    {
        Handicap.OtherZone => "other_zone",
        Handicap.Recovering => "recovering",
        Handicap.SteppedDown => "stepped_down",
        Handicap.SlowDisk => "slow_disk",
        Handicap.Stuck => "stuck",
        Handicap.LinksStall => "links_stall",
        _ => null,
    };

    /// <summary>Continues a sentence that begins with the member's name; null if the member has no fault.</summary>
    public string? Fault => Handicap switch
    {
        Handicap.SlowDisk => string.Create(
            CultureInfo.InvariantCulture, $"has a much slower disk than its peers: a write takes {SyncMilliseconds} ms"),
        Handicap.Stuck => "is stuck: its store, its gateway or its forwarding handles no requests",
        Handicap.LinksStall => "has stalled links: heartbeats pass, but entries and other large messages do not",
        _ => null,
    };

    public static MemberFitness From(FitnessReport report) =>
        new(report.Handicap, report.Handicap == Handicap.SlowDisk ? (long)report.SyncTime.TotalMilliseconds : null);

    /// <summary>An unknown label counts as no handicap.</summary>
    public static MemberFitness FromLabel(string? label, long? syncMilliseconds) => Enum.GetValues<Handicap>()
        .Select(handicap => new MemberFitness(handicap, syncMilliseconds))
        .FirstOrDefault(fitness => fitness.Label == label);

    /// <summary>What an operator should do about the <see cref="Fault"/>; null if the member has none.</summary>
    public string? RemedyFor(string name) => Handicap switch
    {
        Handicap.SlowDisk => $"look at the disk of {name} (iostat -x 1)",
        Handicap.Stuck => $"read the log of {name}, and restart it with its directory while all other nodes serve",
        Handicap.LinksStall => $"look at the network of {name}, on keva_port, and begin with the MTU (tracepath)",
        _ => null,
    };
}
