using Akka.Actor;
using Keva.Journal.Directories;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gossip;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Forms or joins a cluster if this node does not belong to one yet. <see cref="ClusterSelection"/> chooses the cluster; this class
/// connects to the other founders, saves the decision, and tells operators what the node is waiting for.
/// </summary>
/// <param name="setup">The settings and dependencies of the membership actor.</param>
/// <param name="connections">The connections to other nodes.</param>
/// <param name="serf">The gossip actor.</param>
/// <param name="self">The membership actor.</param>
/// <param name="timing">
/// The membership actor, for access to its timers. The timers exist only after the actor's constructor has run.
/// </param>
internal sealed class NodeBootstrap(
    MembershipActorSetup setup, PeerConnections connections, IActorRef serf, IActorRef self, IWithTimers timing)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(5);

    private readonly FoundingGuard guard = new(setup.Options);
    private MembershipOptions options = setup.Options;
    private ClusterSelection selection = null!;
    private GossipPeersChanged gossip = new([]);
    private bool isSaving;

    /// <summary>The identity of this node. The node belongs to a cluster only once its choice of that cluster is on disk.</summary>
    public NodeIdentity Identity { get; private set; } = setup.Identities.Current;

    /// <summary>The name of the cluster. If the settings name none, the node adopts the name of the cluster that it finds.</summary>
    public string ClusterName => options.ClusterName;

    /// <summary>Whether this node has just founded the cluster, and should become a candidate without waiting.</summary>
    public bool StandsFirst => selection.Decision is { StandsFirst: true };

    /// <summary>Lets other nodes connect to this one. If the node belongs to no cluster, looks for one.</summary>
    public void Begin()
    {
        selection = new ClusterSelection(options, guard);
        var greeting = GreetingFactory.Create(options, Identity);
        if (Identity.IsFormed)
        {
            connections.SetGreeting(greeting);
            return;
        }

        connections.SetGreeting(selection.Begin(greeting));
        timing.Timers.StartPeriodicTimer("report", ReportDue.Instance, ReportInterval, ReportInterval);
        Continue();
        if (!guard.MayFound)
        {
            LookForFormerCluster();
        }
    }

    public void OnListeningEnded()
    {
        setup.Founding.IsListening = false;
        ChangeGuard(guard.OnListeningEnded);
    }

    public void OnBackups(BackupsSurveyed message) => ChangeGuard(() => guard.OnBackups(message.Finding));

    public void OnClaim(ClaimReceived claim) => ChangeGuard(() => guard.OnClaim(claim));

    /// <summary>
    /// The choice of a cluster is on disk, so the node may take part in its cluster and announce that it belongs to the cluster.
    /// </summary>
    public void OnSaved()
    {
        timing.Timers.Cancel("report");
        Identity = setup.Identities.Current;
        if (selection.Decision is { Joins: false })
        {
            NodeLog.ClusterFormed(setup.Logger, ClusterName, new ClusterId(Identity.Cluster).ToString());
        }

        connections.SetGreeting(GreetingFactory.Create(options, Identity));
    }

    /// <summary>The set of nodes known through gossip has changed.</summary>
    public void OnGossip(GossipPeersChanged message)
    {
        gossip = message;
        selection.Refusal = message.Refusal;
        selection.OnGossip(message.Peers, connections.Connected, message.OtherClusters);
        if (selection.AdoptedName is { } name)
        {
            AdoptClusterName(name);
        }

        Continue();
    }

    public void OnHold(HoldFormation message)
    {
        if (!Identity.IsFormed && selection.Hold != message.Reason)
        {
            selection.Hold = message.Reason;
            OnGossip(gossip);
            PublishNotReadyReason();
        }
    }

    /// <summary>Another node has sent its greeting.</summary>
    public void OnGreeting(PeerHello remote)
    {
        selection.OnGreeting(remote);
        Continue();
    }

    /// <summary>There is a connection to this address.</summary>
    public void OnReachable(string address) => selection.OnReachable(address);

    /// <summary>There is no connection to the node any more.</summary>
    public void OnLost(PeerHello remote) => selection.OnLost(remote);

    /// <summary>There is no connection to the address. Logs each reason once.</summary>
    public void OnUnreachable(PeerUnreachable message)
    {
        if (selection.OnUnreachable(message.Address, message.Reason))
        {
            NodeLog.PeerUnreachable(setup.Logger, message.Address, message.Reason);
            PublishNotReadyReason();
        }
    }

    /// <summary>
    /// Logs what the node is waiting for. If outdated handshakes may be preventing the cluster from forming, also asks the other nodes to
    /// repeat their handshakes.
    /// </summary>
    public void Report()
    {
        if (selection.NeedsNewGreetings(connections.Connected))
        {
            connections.RepeatGreetings();
        }

        if (selection.IsForming)
        {
            NodeLog.WaitingToForm(setup.Logger, selection.Obstacle);
        }
        else
        {
            NodeLog.WaitingToJoin(setup.Logger, selection.Obstacle);
        }

        PublishNotReadyReason();
    }

    private void LookForFormerCluster()
    {
        setup.Founding.IsListening = true;
        timing.Timers.StartSingleTimer(ListeningEnded.Instance, ListeningEnded.Instance, guard.ListeningTime);
        setup.FindBackups(finding => self.Tell(new BackupsSurveyed(finding), ActorRefs.NoSender));

        // Nothing else tells the operator of a lone founder why the start takes some seconds.
        if (options.InitialMembers.Length == 1)
        {
            Report();
        }
    }

    private void ChangeGuard(Action change)
    {
        if (Identity.IsFormed || isSaving)
        {
            return;
        }

        var formerTrace = guard.Trace;
        change();
        selection.OnGuardChanged();
        Continue();
        if (selection.IsForming && guard.Trace != formerTrace)
        {
            Report();
        }
    }

    private void Continue()
    {
        if (isSaving)
        {
            return;
        }

        if (selection.Greeting != connections.Greeting)
        {
            connections.SetGreeting(selection.Greeting);
            connections.RepeatGreetings();
        }

        connections.ConnectToFounders(selection.OtherFounders);
        if (selection.Decision is { } decision)
        {
            isSaving = true;
            Save(decision);
        }
    }

    private void Save(ClusterDecision decision)
    {
        if (decision.Joins)
        {
            NodeLog.Joining(setup.Logger, ClusterName, decision.Cluster.ToString());
        }

        // This write comes first, so that no crash leaves a cluster without the record.
        var isImplicit = decision.FirstConfiguration is { Members.Length: 1 } && !options.IsNewCluster;
        var founding = isImplicit ? new ImplicitFounding() : null;
        if (founding != Identity.ImplicitFounding)
        {
            setup.Identities.SetImplicitFounding(founding, static _ => { });
        }

        setup.Identities.Form(
            decision.Cluster.Value,
            ClusterName,
            decision.FirstConfiguration is { } first ? ClusterConfigurationCodec.Encode(first) : ReadOnlyMemory<byte>.Empty,
            problem => self.Tell(new IdentitySaved(problem), ActorRefs.NoSender));
    }

    private void AdoptClusterName(string name)
    {
        var excess = MemberTags.ExcessBytes(name, options.PeerEndpoint, options.HttpEndpoint, options.Rules.Zone, options.EtcdUrl);
        if (excess > 0)
        {
            throw new NodeStartException(
                $"the node's addresses and the cluster's name '{name}' are {CountText.Of(excess, "byte")} too long together for gossip: "
                + "give the node shorter addresses");
        }

        NodeLog.ClusterNameAdopted(setup.Logger, name);
        options = options with { ClusterName = name, AdoptsClusterName = false };
        selection = new ClusterSelection(options, guard);
        selection.Begin(GreetingFactory.Create(options, Identity));
        serf.Tell(new ClusterNameAdopted(name));
        connections.ResetGossipSeeds();
    }

    private void PublishNotReadyReason()
    {
        if (!Identity.IsFormed)
        {
            var view = setup.Views.Current with { ClusterName = ClusterName, NotReadyReason = selection.Obstacle };
            setup.Gateway.Tell(new ViewPublished(view, LeaderContact: null));
        }
    }
}

/// <summary>From the membership actor to itself: log again what the node is waiting for.</summary>
internal sealed record ReportDue
{
    public static readonly ReportDue Instance = new();
}
