using System.Net;
using Keva.Serf.Keys;
using Keva.Serf.Members;
using Keva.Serf.Queries;
using Keva.Serf.Swim;
using Keva.Serf.Wire;

namespace Keva.Serf;

/// <summary>
/// A node that speaks Serf's protocol. It has no clock and no sockets, and depends only on its inputs. With every input, the caller passes
/// the current time, which must never go backwards. After each input, <see cref="Drain"/> returns what the caller has to do, and
/// <see cref="NextDue"/> says when to call <see cref="OnTimer"/>. Only one thread at a time may use the node.
/// </summary>
internal sealed class SerfNode
{
    private readonly SerfOptions options;
    private readonly TimerQueue timers = new();
    private readonly Outbox outbox = new();
    private readonly KeyringHolder keys;
    private readonly SerfContext context;
    private readonly SerfLayer layer;
    private readonly Memberlist memberlist;
    private readonly GracefulLeave gracefulLeave;
    private IReadOnlyDictionary<string, string> tags;
    private long lastJoin;

    /// <param name="options">The node's name, address and settings.</param>
    /// <param name="random">The random numbers for the protocol.</param>
    /// <param name="nonces">See <see cref="NonceSource"/>. Used only if there are keys.</param>
    /// <exception cref="ArgumentException">The name or the tags are too long.</exception>
    public SerfNode(SerfOptions options, Random random, NonceSource nonces)
    {
        if (System.Text.Encoding.UTF8.GetByteCount(options.Name) is 0 or > WireLimits.NameBytes)
        {
            throw new ArgumentException($"a name must have 1 to {WireLimits.NameBytes} bytes", nameof(options));
        }

        this.options = options;
        tags = options.Tags;
        EncodeTags(tags);
        keys = new KeyringHolder(options);
        SerfLayer? serf = null;
        var broadcasts = new SerfBroadcasts(options.Timing.RetransmitMultiplier, () => serf!.Members.Count);
        context = new SerfContext(options, random, timers, outbox, keys, broadcasts);
        layer = serf = new SerfLayer(context) { NameLost = Stop };
        memberlist = new Memberlist(options, random, nonces, timers, keys, outbox, layer);
        context.Memberlist = memberlist;
        gracefulLeave = new GracefulLeave(context, layer.Members) { Finished = Stop };
    }

    public string Name => options.Name;

    /// <summary>All members that the cluster remembers, including this node. They are sorted by name in ordinal order.</summary>
    public IReadOnlyList<Member> Members => [.. layer.Members.All.Select(member => member.ToMember())];

    /// <summary>A counter that increases whenever <see cref="Members"/> may have changed.</summary>
    public long MembersRevision => layer.Members.Revision;

    /// <summary>Whether another member is alive.</summary>
    public bool HasOthersAlive => layer.Members.HasOthersAlive;

    public IReadOnlyDictionary<string, string> Tags => tags;

    public Keyring Keyring => keys.Current;

    /// <summary>
    /// Lifeguard's local health score. Zero means healthy. The score rises if this node misses answers to its probes, and the node then
    /// waits longer for answers.
    /// </summary>
    public int HealthScore => memberlist.Awareness.Score;

    public LamportTimes Clocks => layer.Clocks;

    /// <summary>How many messages from the network were refused: damaged, forged, or encrypted with an unknown key.</summary>
    public long RefusedMessages => memberlist.Refused + layer.Refused;

    /// <summary>How many probes of other nodes this node has begun since its start.</summary>
    public long Probes => memberlist.Probes.Begun;

    /// <summary>How many probes failed: the target answered neither this node's ping nor the indirect pings through other nodes.</summary>
    public long FailedProbes => memberlist.Probes.Failed;

    /// <summary>
    /// Whether the node has left the cluster, or has lost a name conflict against another node. It then ignores all inputs.
    /// </summary>
    public bool IsStopped { get; private set; }

    /// <summary>When to call <see cref="OnTimer"/> next; null for never.</summary>
    public TimeSpan? NextDue => IsStopped ? null : (timers.NextDue, memberlist.GossipDue) switch
    {
        (var timer, null) => timer,
        (null, var gossip) => gossip,
        var (timer, gossip) => timer < gossip ? timer : gossip,
    };

    /// <summary>Returns the outputs since the last call. The caller must process them in order.</summary>
    public IReadOnlyList<SerfOutput> Drain() => outbox.Drain();

    public void Start(TimeSpan now)
    {
        timers.SetNow(now);
        memberlist.Start(EncodeTags(tags));
        layer.Members.AnnounceJoin();
        timers.Schedule(options.ReapInterval, Reap);
        timers.Schedule(options.ReconnectInterval, Reconnect);
    }

    public void OnTimer(TimeSpan now)
    {
        if (Advance(now))
        {
            timers.Run();
            memberlist.Gossip();
        }
    }

    public void OnDatagram(TimeSpan now, IPEndPoint from, ReadOnlySpan<byte> datagram)
    {
        if (Advance(now))
        {
            memberlist.OnDatagram(from, datagram);
        }
    }

    /// <summary>Call this when another node has connected over TCP. Returns the number of the new stream.</summary>
    public long AcceptStream(TimeSpan now)
    {
        Advance(now);
        return memberlist.AcceptStream();
    }

    public void OnStreamData(TimeSpan now, long stream, ReadOnlySpan<byte> bytes)
    {
        if (Advance(now))
        {
            memberlist.OnStreamData(stream, bytes);
        }
    }

    /// <summary>Call this when the other side has closed the stream, or when the connection could not be established.</summary>
    public void OnStreamClosed(TimeSpan now, long stream)
    {
        if (Advance(now))
        {
            memberlist.OnStreamClosed(stream);
        }
    }

    /// <summary>
    /// Joins the cluster of the nodes at these addresses. The join succeeds if at least one of the nodes answers. The output
    /// <see cref="JoinFinished"/> reports the result.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="addresses">The addresses at which to look for members of the cluster.</param>
    /// <param name="ignoreOldEvents">Whether to ignore user events from before the join.</param>
    /// <returns>An id for this join, which <see cref="JoinFinished"/> repeats. If the node has stopped, no result will follow.</returns>
    public long Join(TimeSpan now, IReadOnlyCollection<IPEndPoint> addresses, bool ignoreOldEvents = true)
    {
        var join = ++lastJoin;
        if (!Advance(now))
        {
            return join;
        }

        var failures = new List<JoinFailure>();
        var pending = addresses.Count;
        if (pending == 0)
        {
            outbox.Add(new JoinFinished(join, 0, failures));
        }

        foreach (var address in addresses)
        {
            memberlist.Join(address, ignoreOldEvents, failure =>
            {
                if (failure is not null)
                {
                    failures.Add(new JoinFailure(address, failure.Reason, failure.ForeignTags));
                }

                if (--pending == 0)
                {
                    OnJoined(join, addresses.Count - failures.Count, failures);
                }
            });
        }

        return join;
    }

    /// <summary>
    /// Leaves the cluster, so that the other members see this node as left and not as failed. The output <see cref="LeaveFinished"/>
    /// reports when the node has left.
    /// </summary>
    public void Leave(TimeSpan now)
    {
        if (Advance(now))
        {
            gracefulLeave.Begin();
        }
    }

    /// <summary>Marks a failed member as left. With <paramref name="prune"/>, the cluster forgets the member altogether.</summary>
    /// <returns>False if there is no such member.</returns>
    public bool ForceLeave(TimeSpan now, string member, bool prune = false)
    {
        if (!Advance(now) || layer.Members.Find(member) is null)
        {
            return false;
        }

        layer.Members.AnnounceLeave(member, prune);
        return true;
    }

    /// <summary>Returns the number of bytes by which the tags exceed their size limit; 0 if they fit.</summary>
    public static int ExcessOf(IReadOnlyDictionary<string, string> tags) => Math.Max(0, Encode(tags).Length - WireLimits.MetaBytes);

    /// <exception cref="ArgumentException">The tags take more than 512 bytes.</exception>
    public void SetTags(TimeSpan now, IReadOnlyDictionary<string, string> newTags)
    {
        var meta = EncodeTags(newTags);
        if (Advance(now))
        {
            tags = newTags;
            memberlist.UpdateMeta(meta);
        }
    }

    /// <exception cref="ArgumentException">Name and payload take more than 512 bytes.</exception>
    public void SendEvent(TimeSpan now, string name, byte[] payload, bool coalesce = false)
    {
        if (Advance(now))
        {
            layer.Events.Send(name, payload, coalesce);
        }
    }

    /// <summary>Sends a query to all nodes or to some. Every output about this query contains the id that this method returns.</summary>
    /// <exception cref="ArgumentException">The query takes more than 1,024 bytes, or the protocol reserves its name.</exception>
    public QueryId Query(TimeSpan now, string name, byte[] payload, QueryParameters? parameters = null)
    {
        if (InternalQueries.IsInternal(name) && !string.Equals(name, InternalQueries.Ping, StringComparison.Ordinal))
        {
            throw new ArgumentException("the protocol reserves this name", nameof(name));
        }

        Advance(now);
        return layer.SentQueries.Start(name, payload, parameters ?? QueryParameters.Default, new ApplicationQuery(outbox));
    }

    /// <summary>Answers a query. Returns false if the query's deadline has passed.</summary>
    /// <exception cref="ArgumentException">The answer takes more than 1,024 bytes.</exception>
    public bool Respond(TimeSpan now, ReceivedQuery query, byte[] payload) => Advance(now) && layer.Respond(query, payload);

    /// <summary>Adds a key to the keyrings of all nodes, so that they can decrypt with it.</summary>
    public QueryId InstallKey(TimeSpan now, byte[] key) => StartKeyOperation(now, KeyQueries.Install, key);

    /// <summary>Makes all nodes encrypt with this key. It must be in their keyrings.</summary>
    public QueryId UseKey(TimeSpan now, byte[] key) => StartKeyOperation(now, KeyQueries.Use, key);

    /// <summary>Removes a key from the keyrings of all nodes. It must not be the key that they encrypt with.</summary>
    public QueryId RemoveKey(TimeSpan now, byte[] key) => StartKeyOperation(now, KeyQueries.Remove, key);

    /// <summary>
    /// Call this after trying to save the keyring from a <see cref="KeyringChanged"/> output, whether or not saving succeeded. This method
    /// answers the node that asked for the change.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="query">The query that changed the keyring.</param>
    /// <param name="problem">Why the keyring could not be saved; null if it was saved.</param>
    public void OnKeyringSaved(TimeSpan now, ReceivedQuery query, string? problem) =>
        Respond(now, query, KeyringRequests.AnswerSaved(problem));

    public QueryId ListKeys(TimeSpan now) => StartKeyOperation(now, KeyQueries.List, null);

    /// <summary>Estimates how long a message takes to the member and back; null if this is unknown.</summary>
    public TimeSpan? EstimateRoundTrip(string member) =>
        string.Equals(member, Name, StringComparison.Ordinal) ? layer.Coordinates.EstimateToSelf() : layer.Coordinates.Estimate(member);

    /// <summary>Estimates how long a message takes from one member to another and back. This node may be one of them.</summary>
    public TimeSpan? EstimateRoundTrip(string from, string to)
    {
        if (string.Equals(from, Name, StringComparison.Ordinal))
        {
            return EstimateRoundTrip(to);
        }

        return string.Equals(to, Name, StringComparison.Ordinal) ? EstimateRoundTrip(from) : layer.Coordinates.Estimate(from, to);
    }

    /// <summary>
    /// Makes this member the next target of a probe. Call this if there is a reason to think that the member has failed. The member gets
    /// the usual time to answer and to refute a suspicion.
    /// </summary>
    public void ProbeSoon(TimeSpan now, string member)
    {
        if (Advance(now))
        {
            memberlist.ProbeSoon(member);
        }
    }

    /// <summary>Forgets all members for which <see cref="SerfOptions.Admits"/> now returns false.</summary>
    public void ExpelStrangers(TimeSpan now)
    {
        if (Advance(now) && options.Admits is { } admits)
        {
            memberlist.ExpelStrangers();
            layer.Members.ForgetAllBut(member => admits(member.Name, member.Tags));
        }
    }

    private QueryId StartKeyOperation(TimeSpan now, string name, byte[]? key)
    {
        Advance(now);
        var operation = new KeyOperation(outbox, layer.Members.AliveCount) { Complete = layer.SentQueries.Finish };
        return layer.SentQueries.Start(name, SerfEncoder.Encode(new KeyRequestMessage(key)), QueryParameters.Default, operation);
    }

    private bool Advance(TimeSpan now)
    {
        timers.SetNow(now);
        memberlist.SkipIdleGossip();
        return !IsStopped;
    }

    private void OnJoined(long join, int contacted, List<JoinFailure> failures)
    {
        // A node that is leaving must not announce a join, because the join would override the intent to leave.
        if (contacted > 0 && !layer.Members.IsLeaving)
        {
            layer.Members.AnnounceJoin();
        }

        outbox.Add(new JoinFinished(join, contacted, failures));
    }

    private void Reap()
    {
        timers.Schedule(options.ReapInterval, Reap);
        layer.Members.Reap();
        context.Broadcasts.Prune();
    }

    private void Reconnect()
    {
        timers.Schedule(options.ReconnectInterval, Reconnect);
        if (layer.Members.PickToReconnect() is { } member)
        {
            memberlist.Join(AddressBytes.ToEndPoint(member.Address, member.Port), ignoreOldEvents: false, _ => { });
        }
    }

    private void Stop()
    {
        IsStopped = true;
        memberlist.CloseStreams();
        timers.Clear();
    }

    private static byte[] Encode(IReadOnlyDictionary<string, string> tags) =>
        TagsCodec.Encode([.. tags.OrderBy(tag => tag.Key, StringComparer.Ordinal)]);

    /// <exception cref="ArgumentException">The tags are too long.</exception>
    private static byte[] EncodeTags(IReadOnlyDictionary<string, string> tags)
    {
        var meta = Encode(tags);
        return meta.Length <= WireLimits.MetaBytes
            ? meta
            : throw new ArgumentException($"the tags take {meta.Length} bytes, but the limit is {WireLimits.MetaBytes}", nameof(tags));
    }
}
