using Keva.Node.Backups.Schedule;
using Keva.Node.Membership;
using Keva.Node.Security;
using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

/// <summary>Where the keys of a run are.</summary>
internal enum KeyPlacement
{
    MainGroup,
    Space,
    Spread,
}

/// <summary>The plan of a run in which a supervisor restarts, replaces and scales the nodes.</summary>
internal sealed record OperationsPlan
{
    /// <summary>A replaced node never gets its machine's name again, so a run needs many machines.</summary>
    public const int Machines = 24;

    /// <summary>Whether the nodes are the pods of the Helm chart. Otherwise they are servers, or the pods of a Deployment.</summary>
    public required bool IsStatefulSet { get; init; }

    /// <summary>How many nodes run at first.</summary>
    public required int Nodes { get; init; }

    /// <summary>How many changes the supervisor makes.</summary>
    public required int Changes { get; init; }

    public required int Voters { get; init; }

    public required KeyPlacement Keys { get; init; }

    public required bool LeaveOnStop { get; init; }

    public required TimeSpan DeadServerCleanup { get; init; }

    /// <summary>The zone of each machine; empty for no zones.</summary>
    public required string Zones { get; init; }

    /// <summary>The mean time between two faults; null for a run without faults.</summary>
    public required TimeSpan? FaultInterval { get; init; }

    /// <summary>How often the chart's pods lose volumes, after the supervisor's changes.</summary>
    public int Losses { get; init; }

    /// <summary>The backups of each pod; null for none.</summary>
    public BackupSettings? Backups { get; init; }

    /// <summary>The tokens of the chart's Secret.</summary>
    public static IEnumerable<(string Right, string Hash)> FirstTokens =>
        [("admin", TokenSecret.HashOf("first admin")), ("backup", TokenSecret.HashOf("first backup"))];

    /// <summary>The manual allows a rollout with spaces or spread keys only with both settings.</summary>
    public bool AllowsRollouts => !IsStatefulSet && (Keys == KeyPlacement.MainGroup || (LeaveOnStop && DeadServerCleanup > TimeSpan.Zero));

    public static OperationsPlan Draw(SeededRandom random)
    {
        var isStatefulSet = random.Chance(0.2);
        var keys = random.Chance(0.65) ? KeyPlacement.MainGroup : random.Pick([KeyPlacement.Space, KeyPlacement.Spread]);
        var leaves = !isStatefulSet && random.Chance(keys == KeyPlacement.MainGroup ? 0.2 : 0.8);
        var cleansUp = !isStatefulSet && random.Chance(leaves ? 0.85 : 0.15);
        var hasZones = random.Chance(0.25);
        var plan = new OperationsPlan
        {
            IsStatefulSet = isStatefulSet,
            Nodes = random.Pick([3, 3, 3, 3, 4, 5]),
            Changes = random.Between(2, 4),
            Voters = random.Pick([5, 5, 5, 3]),
            Keys = keys,
            LeaveOnStop = leaves,
            DeadServerCleanup = TimeSpan.FromSeconds(cleansUp ? random.Between(5, 20) : 0),
            Zones = hasZones ? string.Concat(Enumerable.Range(0, Machines).Select(_ => random.Pick(['a', 'b', 'c']))) : "",
            FaultInterval = random.Chance(0.3) ? null : random.Spread(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(30)),
        };
        return random.Chance(0.3) ? plan.WithLosses(random) : plan;
    }

    public MembershipSettings ApplyTo(MembershipSettings settings) => settings with
    {
        Founders = ["n1", "n2", "n3"],
        DesiredStateFile = IsStatefulSet ? "desired.toml" : "",
        Voters = Voters,
        LeaveOnStop = LeaveOnStop,
        DeadServerCleanup = DeadServerCleanup,
    };

    private OperationsPlan WithLosses(SeededRandom random) => this with
    {
        IsStatefulSet = true,
        Nodes = random.Pick([3, 3, 5, 5, 6]),
        Changes = random.Pick([0, 0, 1]),
        Keys = random.Pick([KeyPlacement.MainGroup, KeyPlacement.Space, KeyPlacement.Spread, KeyPlacement.Spread]),
        LeaveOnStop = false,
        DeadServerCleanup = TimeSpan.Zero,
        Losses = random.Pick([1, 1, 2]),
        Backups = new BackupSettings("backups", TimeSpan.FromSeconds(random.Pick([20, 3600])), Keep: 3)
        {
            Changes = true,
            ChangesMaxBytes = 100_000_000,
        },
    };
}
