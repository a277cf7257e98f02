using System.Net;
using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>Pings a node on behalf of another node that got no answer from it.</summary>
internal sealed class IndirectPings(SerfOptions options, TimerQueue timers, NodeStates states, AckWaiters waiters, PacketSender sender)
{
    /// <summary>
    /// The maximum number of indirect pings in progress. No real cluster needs this many at the same time. The limit keeps a flood of
    /// messages from exhausting the memory.
    /// </summary>
    private const int MaxInFlight = 1_024;

    private readonly SerfOptions options = options;
    private readonly TimerQueue timers = timers;
    private readonly AckWaiters waiters = waiters;
    private readonly PacketSender sender = sender;

    public void OnRequest(IPEndPoint from, IndirectPing request)
    {
        if (!AddressBytes.IsUsable(request.Target) || waiters.Count >= MaxInFlight)
        {
            return;
        }

        var requester = AddressBytes.IsUsable(request.SourceAddress) && request.SourcePort != 0
            ? AddressBytes.ToEndPoint(request.SourceAddress!, request.SourcePort)
            : from;
        var self = states.Self;
        var relayed = new RelayedPing(this, requester, request);
        var target = AddressBytes.ToEndPoint(request.Target!, request.Port == 0 ? self.Port : request.Port);
        sender.Send(target, new Ping(relayed.SequenceNumber, request.Node, self.Address, self.Port, self.Name));
    }

    private sealed class RelayedPing : IAckWaiter
    {
        private readonly IndirectPings owner;
        private readonly IPEndPoint requester;
        private readonly IndirectPing request;
        private readonly ScheduledTimer timer;

        public RelayedPing(IndirectPings owner, IPEndPoint requester, IndirectPing request)
        {
            this.owner = owner;
            this.requester = requester;
            this.request = request;
            SequenceNumber = owner.waiters.Add(this);
            timer = owner.timers.Schedule(owner.options.Timing.ProbeTimeout, OnTimeout);
        }

        public uint SequenceNumber { get; }

        public void OnAck(AckResponse ack)
        {
            timer.Cancel();
            owner.waiters.Remove(SequenceNumber);
            owner.sender.Send(requester, new AckResponse(request.SequenceNumber, Payload: null));
        }

        public void OnNack()
        {
            // Nothing to do. A nack answers only a request for an indirect ping, but this node has sent the target an ordinary ping.
        }

        private void OnTimeout()
        {
            owner.waiters.Remove(SequenceNumber);
            if (request.WantsNack)
            {
                owner.sender.Send(requester, new NackResponse(request.SequenceNumber));
            }
        }
    }
}
