using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Health;

/// <summary>A cluster on paper: a real table of spaces, nodes that are up or down, and the reports that such nodes would give.</summary>
internal sealed class ClusterHealthModel(int nodes)
{
    private readonly StoreReplica main = new();
    private readonly List<int> members = [.. Enumerable.Range(1, nodes)];

    public HashSet<int> Down { get; } = [];

    /// <summary>The spaces about which no replica has reported.</summary>
    public HashSet<string> Unheard { get; } = [];

    /// <summary>The spaces whose last report is older than their record in the table, each with that report.</summary>
    public Dictionary<string, SpaceStatus> Outdated { get; } = [];

    /// <summary>The spaces whose reporting replica lags behind and knows no leader, each with the voters in that replica's log.</summary>
    public Dictionary<string, int[]> Lagging { get; } = [];

    /// <summary>Whether the table lacks the possible voters of its spaces, as after a recovery.</summary>
    public bool IsRecovered { get; init; }

    public SpaceTable Table => main.Machine.Spaces;

    public ClusterView View => new(
        "keva", null, Id(Up), $"host{Up}", Id(Up), new Term(1), 0, 0, true, null, false, [.. members.Select(ViewOf)])
    {
        Health = new ClusterHealth([.. members.Select(number => HealthOf(number))], [], hasLeader: true),
        CommandVersion = CommandVersions.Latest,
    };

    public ClusterStatus Status => StatusOf(View);

    private int Up => members.First(number => !Down.Contains(number));

    public ClusterStatus StatusOf(ClusterView view) =>
        ClusterStatus.OfGroup(view) with { Spaces = [.. Table.All.Select(space => Evaluate(space, view))] };

    public static NodeId Id(int number) => new((ulong)number);

    public ClusterHealthModel With(string prefix, params int[] voters)
    {
        var first = ClusterConfigurationCodec.Encode(SpacePlacement.Configure(View, voters.Select(Id)));
        Apply(Transaction.Of(TransactionStep.CreateSpace(Encoding.UTF8.GetBytes(prefix), first)));
        if (IsRecovered)
        {
            // A record that was written again no longer proves that the founders are the only voters.
            var space = Table.Named(prefix)!;
            Apply(Transaction.Of(TransactionStep.Set(SystemKeys.Space(space.Prefix.Span), space.Encode())));
        }

        return this;
    }

    public ClusterHealthModel Without(params int[] down)
    {
        Down.UnionWith(down);
        return this;
    }

    public ClusterHealthModel Removing(params int[] removed)
    {
        members.RemoveAll(removed.Contains);
        return Without(removed);
    }

    public void Apply(Transaction transaction, bool succeeds = true) =>
        Assert.Equal(succeeds, main.Apply(transaction.Encode(new ProposalOrigin(1, 1))).Transaction!.Succeeded);

    /// <summary>Whether the main Raft group and all spaces that serve now would still serve without these nodes.</summary>
    public bool SurvivesLossOf(params int[] lost) => Table.All
        .Select(VotersOf)
        .Append([.. members])
        .All(voters => !IsMajority(voters, Down) || IsMajority(voters, [.. Down, .. lost]));

    /// <summary>Like a real replica, one without a leader reports no keys, and knows nothing about the other replicas.</summary>
    public SpaceStatus? ReportOf(Space space)
    {
        var voters = VotersOf(space);
        var hasLeader = IsMajority(voters, Down);
        var health = new ClusterHealth([.. voters.Select(number => HealthOf(number, hasLeader))], [], hasLeader)
        {
            EvaluatedBy = hasLeader ? Id(voters.Except(Down).First()) : NodeId.None,
        };
        return voters.All(Down.Contains) || Unheard.Contains(Encoding.UTF8.GetString(space.Prefix.Span))
            ? null
            : new SpaceStatus(null, hasLeader ? $"host{voters.Except(Down).First()}" : null, hasLeader ? 1000 : 0, 0, health);
    }

    private static int[] VotersOf(Space space) => [.. SpaceMembers.Known(space).Voters.Select(id => (int)id.Value)];

    private static bool IsMajority(int[] voters, HashSet<int> down) => voters.Except(down).Count() > voters.Length / 2;

    private SpaceHealth Evaluate(Space space, ClusterView view) =>
        Outdated.TryGetValue(Encoding.UTF8.GetString(space.Prefix.Span), out var old)
            ? SpaceHealthMonitor.Evaluate(space, Table.RefillOf(space), old, view) with { IsOutdated = true }
            : SpaceHealthMonitor.Evaluate(space, Table.RefillOf(space), GuessOf(space) ?? ReportOf(space), view);

    // The first voter reports. It knows its own health, and which other nodes are down.
    private SpaceStatus? GuessOf(Space space) => Lagging.TryGetValue(space.Name, out var voters)
        ? new SpaceStatus(null, null, 0, 0, new ClusterHealth(
            [.. voters.Select(number => HealthOf(number, isKnown: number == voters[0] || Down.Contains(number)))], [], hasLeader: false))
        : null;

    private MemberHealth HealthOf(int number, bool isKnown = true) =>
        new(Id(number), $"host{number}", "", VotingPart.Voter, isKnown ? StandingOf(number) : MemberStanding.Unknown);

    private MemberStanding StandingOf(int number) => Down.Contains(number) ? MemberStanding.Silent : MemberStanding.Serves;

    private MemberView ViewOf(int number)
    {
        var status = Down.Contains(number) ? MemberStatus.Failed : MemberStatus.Up;
        return new MemberView(Id(number), $"host{number}", $"h{number}:1", $"h{number}:2", MemberRole.Voter, status, 0, 0, null, null)
        {
            Standing = StandingOf(number),
            Capabilities = LocalCapabilities.All,
        };
    }
}
