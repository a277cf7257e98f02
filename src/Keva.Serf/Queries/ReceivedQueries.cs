using System.Net;
using Keva.Serf.Members;
using Keva.Serf.Swim;
using Keva.Serf.Wire;

namespace Keva.Serf.Queries;

/// <summary>Handles the queries that this node receives, including its own.</summary>
internal sealed class ReceivedQueries(SerfContext context, MemberTable members, LamportClock clock, InternalQueries internalQueries)
{
    /// <summary>The largest size of an answer's message.</summary>
    private const int MaxAnswerBytes = 1_024;

    /// <summary>A query is ignored if its Lamport time lags behind this node's query clock by more than this number.</summary>
    private const int Slots = 512;

    private const int MaxPerTime = 256;

    private const long NanosecondsPerTick = 100;

    private static readonly long MaxTimeoutTicks = TimeSpan.FromHours(1).Ticks;

    private readonly (ulong LamportTime, List<uint> Ids)[] recent = new (ulong, List<uint>)[Slots];

    /// <summary>Receives this node's answers to its own queries, which do not go through the network.</summary>
    public required Action<QueryResponseMessage> HandleOwnResponse { get; init; }

    /// <summary>
    /// Handles a query. Returns whether it is new and should be gossiped to other nodes. The result can be true even if the query's filters
    /// exclude this node.
    /// </summary>
    public bool Accept(QueryMessage query)
    {
        clock.Witness(query.LamportTime);
        if ((clock.Time > Slots && query.LamportTime < clock.Time - Slots) || !TryRemember(query))
        {
            return false;
        }

        var mayPassOn = (query.Flags & QueryMessage.NoBroadcastFlag) == 0;
        if (!QueryFilter.AllMatch(query.Filters, context.Options.Name, members.Find(context.Options.Name)?.Tags ?? context.Options.Tags))
        {
            return mayPassOn;
        }

        if (ReplyTo(query) is not { } replyTo)
        {
            return mayPassOn;
        }

        var ticks = Math.Clamp(query.TimeoutNanoseconds / NanosecondsPerTick, 0, MaxTimeoutTicks);
        var received = new ReceivedQuery(
            new QueryId(query.LamportTime, query.Id), query.Name, query.Payload ?? [], query.SourceNode, replyTo, query.RelayFactor,
            context.Timers.Now + TimeSpan.FromTicks(ticks));
        if ((query.Flags & QueryMessage.AckFlag) != 0)
        {
            Send(
                received,
                new QueryResponseMessage(query.LamportTime, query.Id, context.Options.Name, QueryResponseMessage.AckFlag, Payload: null));
        }

        if (!InternalQueries.IsInternal(query.Name))
        {
            context.Outbox.Add(new QueryReceived(received));
        }
        else if (internalQueries.Answer(received) is { } answer)
        {
            Respond(received, answer);
        }

        return mayPassOn;
    }

    /// <summary>Sends an answer. Returns false if the query is closed.</summary>
    /// <exception cref="ArgumentException">The answer is too long.</exception>
    public bool Respond(ReceivedQuery query, byte[] payload)
    {
        if (context.Timers.Now > query.Deadline)
        {
            return false;
        }

        var response = new QueryResponseMessage(query.Id.LamportTime, query.Id.Id, context.Options.Name, Flags: 0, payload);
        if (SerfEncoder.Encode(response).Length > MaxAnswerBytes)
        {
            throw new ArgumentException($"an answer may take at most {MaxAnswerBytes} bytes", nameof(payload));
        }

        Send(query, response);
        return true;
    }

    /// <summary>Forwards a message that another node has asked this node to relay.</summary>
    public void Relay(RelayMessage relay)
    {
        if (AddressBytes.IsUsable(relay.Address) && relay.Port is > 0 and <= ushort.MaxValue
            && AddressBytes.ToEndPoint(relay.Address!, (int)relay.Port) is var to && IsMemberAddress(to))
        {
            context.Memberlist.SendUserMessage(to, relay.Content);
        }
    }

    private bool TryRemember(QueryMessage query)
    {
        ref var slot = ref recent[query.LamportTime % Slots];
        if (slot.Ids is null || slot.LamportTime != query.LamportTime)
        {
            slot = (query.LamportTime, []);
        }

        if (slot.Ids.Count >= MaxPerTime || slot.Ids.Contains(query.Id))
        {
            return false;
        }

        slot.Ids.Add(query.Id);
        return true;
    }

    /// <summary>
    /// Returns the address for answers; null if it is not the address of a member. Without this check, a single forged query could make the
    /// whole cluster send messages to a third party.
    /// </summary>
    private IPEndPoint? ReplyTo(QueryMessage query)
    {
        if (!AddressBytes.IsUsable(query.Address))
        {
            return null;
        }

        var to = AddressBytes.ToEndPoint(query.Address!, query.Port);
        return IsMemberAddress(to) ? to : null;
    }

    private bool IsMemberAddress(IPEndPoint address) =>
        members.All.Any(member => member.Port == address.Port && AddressBytes.ToEndPoint(member.Address, member.Port).Equals(address));

    private void Send(ReceivedQuery query, QueryResponseMessage response)
    {
        if (query.ReplyTo.Equals(context.Memberlist.Self.EndPoint))
        {
            HandleOwnResponse(response);
            return;
        }

        var content = SerfEncoder.Encode(response);
        context.Memberlist.SendUserMessage(query.ReplyTo, content);
        if (query.RelayFactor == 0 || members.Count < query.RelayFactor + 1)
        {
            return;
        }

        var relayed = SerfEncoder.Encode(
            new RelayMessage(AddressBytes.ToBytes(query.ReplyTo.Address), query.ReplyTo.Port, "", query.From, content));
        foreach (var relay in context.Memberlist.Nodes.Pick(query.RelayFactor, IsRelay))
        {
            context.Memberlist.SendUserMessage(relay.EndPoint, relayed);
        }
    }

    private bool IsRelay(NodeRecord node) =>
        node.State == NodeState.Alive && node.Version.ProtocolMax >= VersionVector.FirstWithChecksum && !members.IsSelf(node.Name);
}
