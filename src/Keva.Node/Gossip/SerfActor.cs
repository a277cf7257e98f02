using System.Collections.Immutable;
using Akka.Actor;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Security.Admission;
using Keva.Serf;
using Keva.Serf.Queries;

namespace Keva.Node.Gossip;

/// <summary>
/// Runs the gossip protocol on this node. The actor passes messages, the time and requests to the <see cref="SerfNode"/>, carries out the
/// actions that this object asks for, and reports to the membership actor which nodes there are. Gossip only finds nodes. Raft's log
/// decides who is a member of the cluster.
/// </summary>
internal sealed class SerfActor : ReceiveActor, IWithTimers
{
    // The seeds may belong to two different clusters. To detect that, a node that looks for its cluster waits for all seeds, instead of
    // joining the cluster that answers first. This is the longest time that the node waits for a silent seed.
    private static readonly TimeSpan SeedTimeout = TimeSpan.FromSeconds(2);

    private readonly IActorRef membership;
    private readonly SerfNode serf;
    private readonly GossipInbox inbox;
    private readonly SeedJoinPolicy seeds;
    private readonly GossipLog log;
    private readonly GossipWatchers watchers = new();
    private readonly PendingQueries queries = new();
    private readonly Dictionary<QueryId, IActorRef> keyOperations = [];
    private readonly Dictionary<long, JoinAttempt> joins = [];
    private readonly SortedDictionary<long, StreamLink> streams = [];
    private readonly List<IActorRef> leaveRequesters = [];
    private readonly Dictionary<string, byte[]?> queryAnswers = new(StringComparer.Ordinal);
    private SerfActorSetup setup;
    private ClusterId cluster;
    private ImmutableArray<GossipPeer> peers = [];
    private ImmutableArray<string> otherClusters = [];
    private JoinFailure? refusal;
    private bool haveSeedsChanged;
    private int malformedPeers;
    private int openSeedAttempts;
    private bool isJoining;
    private bool isProbingSeeds;
    private bool isSeedWaitOver;
    private long seenRevision;
    private TimeSpan? armedFor;

    /// <param name="setup">The node and its dependencies.</param>
    /// <param name="membership">The actor that receives the reports of which nodes exist.</param>
    public SerfActor(SerfActorSetup setup, IActorRef membership)
    {
        this.setup = setup;
        this.membership = membership;
        cluster = setup.Cluster;
        serf = new SerfNode(
            SerfOptionsFactory.Create(setup, tags => MemberTags.IsInCluster(this.setup.ClusterName, cluster, tags)),
            setup.Random,
            setup.Keys.Nonces);
        inbox = new GossipInbox(Self);
        seeds = new SeedJoinPolicy(setup.PeerAddress, new Random(setup.Random.Next()));
        log = new GossipLog(setup.Logger, setup.Name);
        ReceiveFromNode();
        ReceiveFromNetwork();
        ReceiveFromOperators();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        serf.Start(Now());
        setup.Network.Open(inbox);
        ProcessOutputs();
    }

    protected override void PostStop()
    {
        foreach (var link in streams.Values)
        {
            link.Stream?.Close();
        }

        watchers.Complete();
        queries.Complete();
    }

    private void ReceiveFromNode()
    {
        Receive<JoinGossip>(message =>
        {
            seeds.SetSeeds(message.Addresses);
            JoinSeeds();
        });
        Receive<JoinSeedsDue>(_ => JoinSeeds());
        Receive<ProbeSeeds>(_ => OnProbeSeeds());
        Receive<SetQueryAnswer>(message => queryAnswers[message.Name] = message.Answer);
        Receive<AnswerDue>(message => Step(() => serf.Respond(Now(), message.Query, message.Answer)));
        Receive<SeedWaitOver>(_ =>
        {
            isSeedWaitOver = true;
            ReportPeers();
        });
        Receive<OwnTagsChanged>(OnOwnTagsChanged);
        Receive<ClusterNameAdopted>(message =>
        {
            setup = setup with { ClusterName = message.Name };
            OnOwnTagsChanged(new OwnTagsChanged(cluster, IsJoining: false));
        });
        Receive<PeerConnectionLost>(message => Step(() => serf.ProbeSoon(Now(), message.Name)));
        Receive<LeaveGossip>(_ => OnLeave());
        Receive<SerfDue>(_ =>
        {
            armedFor = null;
            Step(() => serf.OnTimer(Now()));
        });
    }

    private void ReceiveFromNetwork()
    {
        Receive<DatagramArrived>(message =>
        {
            inbox.OnHandled(message.Datagram.Length);
            Step(() => serf.OnDatagram(Now(), message.From, message.Datagram.Span));
        });
        Receive<StreamArrived>(message => Step(() =>
        {
            message.Link.Number = serf.AcceptStream(Now());
            streams.Add(message.Link.Number, message.Link);
        }));
        Receive<StreamBytesArrived>(message =>
        {
            inbox.OnHandled(message.Bytes.Length);
            Step(() => serf.OnStreamData(Now(), message.Link.Number, message.Bytes.Span));
        });
        Receive<StreamEnded>(message => Step(() => serf.OnStreamClosed(Now(), message.Link.Number)));
        Receive<AddressResolved>(OnAddressResolved);
        Receive<KeyringSaved>(message =>
        {
            log.KeyringNotSaved(message.Problem);
            Step(() => serf.OnKeyringSaved(Now(), message.Query, message.Problem));
        });
    }

    private void ReceiveFromOperators()
    {
        Receive<GetGossipView>(_ => Sender.Tell(View()));
        Receive<SendUserEvent>(message => Answer(() =>
        {
            serf.SendEvent(Now(), message.Name, message.Payload.ToArray(), message.Coalesce);
            return GossipDone.Instance;
        }));
        Receive<StartQuery>(message => Answer(() =>
        {
            Require(queries.HasCapacity, "too many queries are open on this node; try again when some have ended");
            queries.Add(serf.Query(Now(), message.Name, message.Payload.ToArray(), message.Parameters), message.Progress);
            return GossipDone.Instance;
        }));
        Receive<ForceLeaveMember>(message => Answer(() => serf.ForceLeave(Now(), message.Member, message.Prune)));
        Receive<JoinAddresses>(message => Answer(() =>
        {
            var requester = Sender;
            Join(new JoinAttempt(message.Addresses, message.IgnoreOldEvents, outcome => requester.Tell(outcome)));
            return null;
        }));
        Receive<ChangeKeys>(message => Answer(() =>
        {
            keyOperations.Add(Start(message), Sender);
            return null;
        }));
        Receive<EstimateRoundTrip>(message => Answer(() => new RoundTripEstimate(serf.EstimateRoundTrip(message.From, message.To))));
        Receive<StartWatching>(message => Answer(() =>
        {
            Require(watchers.TryAdd(message.Events), "too many clients watch this node; stop some of them");
            return GossipDone.Instance;
        }));
        Receive<StopWatching>(message => watchers.Remove(message.Events));
    }

    private TimeSpan Now() => setup.Clock.GetElapsedTime(0);

    private void Step(Action input)
    {
        input();
        ProcessOutputs();
    }

    /// <summary>Handles a request and answers it. If <paramref name="act"/> returns null, the request is answered later.</summary>
    private void Answer(Func<object?> act)
    {
        try
        {
            Require(!serf.IsStopped, "this node has left the gossip");
            if (act() is { } answer)
            {
                Sender.Tell(answer);
            }
        }
        catch (GossipException exception)
        {
            Sender.Tell(new Status.Failure(new GossipException(exception.Message)));
        }
        catch (ArgumentException exception)
        {
            Sender.Tell(new Status.Failure(new GossipException(MessageOf(exception)) { IsBadRequest = true }));
        }

        ProcessOutputs();
    }

    /// <summary>The exception's message without the parameter name that .NET appends, which means nothing to an operator.</summary>
    private static string MessageOf(ArgumentException exception) =>
        exception.Message.Split(" (Parameter '", 2, StringSplitOptions.None)[0];

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new GossipException(otherwise);
        }
    }

    private void OnOwnTagsChanged(OwnTagsChanged message)
    {
        Step(() =>
        {
            cluster = message.Cluster;
            serf.SetTags(Now(), MemberTags.Create(setup, cluster, message.IsJoining, message.ActorSeed));
            serf.ExpelStrangers(Now());
        });
        var hasBegun = message.IsJoining && !isJoining;
        isJoining = message.IsJoining;
        if (hasBegun)
        {
            JoinSeeds();
        }
    }

    private void OnLeave()
    {
        if (serf.IsStopped)
        {
            Sender.Tell(GossipLeft.Instance);
            return;
        }

        Timers.Cancel(JoinSeedsDue.Instance);
        leaveRequesters.Add(Sender);
        Step(() => serf.Leave(Now()));
    }

    private void JoinSeeds()
    {
        if (serf.IsStopped || leaveRequesters.Count > 0)
        {
            return;
        }

        // Gossip may know a seed that has refused this node. Only another attempt can end that refusal.
        var asksForAdmission = isJoining || refusal is not null;
        var next = seeds.Next(serf.HasOthersAlive, asksForAdmission, peers);
        var isNew = seeds.IsFirstAttempt;
        Timers.StartSingleTimer(JoinSeedsDue.Instance, JoinSeedsDue.Instance, seeds.NextBackoff());
        if (next.Count > 0)
        {
            if (openSeedAttempts++ == 0 && cluster.IsNone)
            {
                isSeedWaitOver = false;
                Timers.StartSingleTimer(SeedWaitOver.Instance, SeedWaitOver.Instance, SeedTimeout);
            }

            // A node that knows no other live node is new, and ignores user events from before it joined. Any other node may be
            // reconnecting to the other half of a split cluster, so it accepts the events that it has missed.
            Join(new JoinAttempt(next, ignoreOldEvents: !serf.HasOthersAlive, Finished)
            {
                SkipsKnownNodes = serf.HasOthersAlive && !asksForAdmission,
            });
        }

        void Finished(GossipJoinOutcome outcome)
        {
            openSeedAttempts--;
            log.SeedsJoined(outcome, isNew);
        }
    }

    private void OnProbeSeeds()
    {
        if (!serf.IsStopped && leaveRequesters.Count == 0 && seeds.All.Count > 0 && !isProbingSeeds)
        {
            isProbingSeeds = true;
            Join(new JoinAttempt(seeds.All, ignoreOldEvents: false, _ => isProbingSeeds = false));
        }
    }

    private void Join(JoinAttempt attempt)
    {
        Require(attempt.Addresses.Count > 0, "there is no address to join");
        var self = Self;
        foreach (var address in attempt.Addresses)
        {
            setup.Network.Resolve(
                address, (found, problem) => self.Tell(new AddressResolved(attempt, address, found, problem), ActorRefs.NoSender));
        }
    }

    private void OnAddressResolved(AddressResolved message)
    {
        var attempt = message.Attempt;
        if (!attempt.OnResolved(message.Address, message.EndPoints, message.Problem))
        {
            return;
        }

        if (attempt.SkipsKnownNodes)
        {
            // Skip the nodes that are already known. Compare resolved IP addresses, because a seed may be one DNS name for all nodes, and
            // no node announces that name as its own address.
            attempt.Skip(serf.Members.Where(member => member.Status == MemberStatus.Alive).Select(member => member.Address));
        }

        Step(() => joins.Add(serf.Join(Now(), attempt.EndPoints, attempt.IgnoreOldEvents), attempt));
    }

    private QueryId Start(ChangeKeys message) => message.Change switch
    {
        KeyringChange.Install => serf.InstallKey(Now(), message.Key.ToArray()),
        KeyringChange.Use => serf.UseKey(Now(), message.Key.ToArray()),
        KeyringChange.Remove => serf.RemoveKey(Now(), message.Key.ToArray()),
        _ => serf.ListKeys(Now()),
    };

    private GossipView View() => new(
        serf.Name,
        serf.Members,
        serf.Clocks,
        serf.HealthScore,
        !serf.Keyring.IsEmpty,
        serf.RefusedMessages,
        setup.Network.Dropped + inbox.Dropped,
        malformedPeers);

    /// <summary>
    /// Carries out the actions that the <see cref="SerfNode"/> has queued, such as sending a datagram. An action may cause further actions.
    /// Those are carried out either in the same loop, or after the actor has handled a later message.
    /// </summary>
    private void ProcessOutputs()
    {
        foreach (var output in serf.Drain())
        {
            switch (output)
            {
                case SendDatagram datagram:
                    setup.Network.Send(datagram.To, datagram.Bytes);
                    break;
                case OpenStream open:
                    var link = inbox.LinkTo(open.Stream);
                    streams.Add(open.Stream, link);
                    link.Stream = setup.Network.Connect(open.To, open.Bytes, link);
                    break;
                case WriteStream write:
                    streams.GetValueOrDefault(write.Stream)?.Stream?.Write(write.Bytes);
                    break;
                case CloseStream close when streams.Remove(close.Stream, out var closed):
                    closed.Stream?.Close();
                    break;
                default:
                    Report(output);
                    break;
            }
        }

        setup.Statistics.Publish(serf, setup.Network.Dropped + inbox.Dropped);
        ReportPeers();
        ArmTimer();
    }

    private void Report(SerfOutput output)
    {
        log.Report(output);
        watchers.Report(output);
        switch (output)
        {
            case MemberPinged pinged:
                setup.Statistics.RecordRoundTrip(pinged.Name, pinged.RoundTrip);
                break;
            case MemberChanged { Kind: MemberEventKind.Joined, Member: var member }:
                setup.Statistics.ForeignSeeds.Forget(member.Address.ToString());
                break;
            case QueryReceived { Query: var query } when queryAnswers.GetValueOrDefault(query.Name) is { } answer:
                Self.Tell(new AnswerDue(query, answer));
                break;
            case QueryAcknowledged acknowledged:
                queries.Report(acknowledged.Query, new QueryAcknowledgement(acknowledged.From));
                break;
            case QueryAnswered answered:
                queries.Report(answered.Query, new QueryAnswer(answered.From, answered.Payload));
                break;
            case QueryFinished finished:
                queries.Report(finished.Query, new QueryEnded(finished.Acknowledgements, finished.Answers));
                break;
            case JoinFinished finished when joins.Remove(finished.Join, out var attempt):
                RecordOtherClusters(finished.Failures);
                RecordRefusal(attempt, finished.Failures);
                RecordForeignSeeds(finished.Failures);
                attempt.OnFinished(finished with { Failures = [.. finished.Failures.Select(Explain)] });
                break;
            case KeyOperationFinished finished when keyOperations.Remove(finished.Query, out var requester):
                requester.Tell(finished.Result);
                break;
            case KeyringChanged changed:
                var self = Self;
                setup.Keys.Save(changed.Keyring, problem => self.Tell(new KeyringSaved(changed.Query, problem), ActorRefs.NoSender));
                break;
            case NameConflictLost lost:
                membership.Tell(new OwnNameLost(GossipLog.DescribeNameLost(setup.Name, lost)));
                break;
            case LeaveFinished:
                queries.Complete();
                leaveRequesters.ForEach(requester => requester.Tell(GossipLeft.Instance));
                leaveRequesters.Clear();
                break;
        }
    }

    private static string? OtherClusterOf(JoinFailure failure) => failure.StrangerTags is { } tags ? MemberTags.ClusterNameOf(tags) : null;

    private void RecordOtherClusters(IEnumerable<JoinFailure> failures)
    {
        ImmutableArray<string> names = cluster.IsNone
            ? [.. failures.Select(OtherClusterOf)
                .OfType<string>()
                .Where(name => name != setup.ClusterName)
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)]
            : [];
        if (!names.AsSpan().SequenceEqual(otherClusters.AsSpan()))
        {
            otherClusters = names;
            haveSeedsChanged = true;
        }
    }

    private void RecordRefusal(JoinAttempt attempt, IEnumerable<JoinFailure> failures)
    {
        // All seeds may refuse, in any order. Choosing the same one each time keeps the log quiet.
        var latest = failures
            .Where(failure => PeerAdmission.IsRefusal(failure.Reason))
            .Select(failure => failure with { Reason = PrintableText.Sanitize(failure.Reason) })
            .MinBy(failure => failure.Reason, StringComparer.Ordinal);
        var mayHaveSkippedRefuser = latest is null && attempt.SkipsKnownNodes;
        if (latest != refusal && !mayHaveSkippedRefuser)
        {
            refusal = latest;
            haveSeedsChanged = true;
            log.Refused(latest?.Reason);
        }
    }

    // A seed that has the right name refuses this node only if the ids of the clusters differ.
    private void RecordForeignSeeds(IEnumerable<JoinFailure> failures) => setup.Statistics.ForeignSeeds.Record(
        [.. failures.Where(failure => OtherClusterOf(failure) == setup.ClusterName)
            .Select(failure => (failure.Address.ToString(), MemberTags.ClusterIdOf(failure.StrangerTags!)))],
        Now());

    private JoinFailure Explain(JoinFailure failure) => OtherClusterOf(failure) is { } other && other != setup.ClusterName
        ? failure with { Reason = $"it is in the cluster '{other}', but this node is configured for '{setup.ClusterName}'" }
        : failure;

    private void ReportPeers()
    {
        var waitsForSeeds = cluster.IsNone && openSeedAttempts > 0 && !isSeedWaitOver;
        if ((serf.MembersRevision == seenRevision && !haveSeedsChanged) || waitsForSeeds)
        {
            return;
        }

        seenRevision = serf.MembersRevision;
        var members = serf.Members;
        setup.Statistics.Publish(members);
        var nodes = members.Where(member => MemberTags.IsNode(member.Tags)).Select(MemberTags.Read).ToList();
        malformedPeers = nodes.Count(peer => peer is null);
        var now = nodes.OfType<GossipPeer>().ToImmutableArray();
        if (haveSeedsChanged || !now.AsSpan().SequenceEqual(peers.AsSpan()))
        {
            peers = now;
            haveSeedsChanged = false;
            membership.Tell(new GossipPeersChanged(now) { OtherClusters = otherClusters, Refusal = refusal?.Reason });
        }
    }

    private void ArmTimer()
    {
        if (serf.NextDue == armedFor)
        {
            return;
        }

        armedFor = serf.NextDue;
        if (armedFor is not { } due)
        {
            Timers.Cancel(SerfDue.Instance);
            return;
        }

        var wait = due - Now();
        Timers.StartSingleTimer(SerfDue.Instance, SerfDue.Instance, wait > TimeSpan.Zero ? wait : TimeSpan.Zero);
    }

    private sealed record SerfDue
    {
        public static readonly SerfDue Instance = new();
    }

    private sealed record JoinSeedsDue
    {
        public static readonly JoinSeedsDue Instance = new();
    }

    private sealed record SeedWaitOver
    {
        public static readonly SeedWaitOver Instance = new();
    }

    private sealed record AnswerDue(ReceivedQuery Query, byte[] Answer);

    private sealed record KeyringSaved(ReceivedQuery Query, string? Problem);
}
