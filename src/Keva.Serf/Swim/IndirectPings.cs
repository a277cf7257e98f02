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
    private const int MaxAtATime = 1_024;

    private readonly SerfOptions options = options;
    private readonly TimerQueue timers = timers;
    private readonly AckWaiters waiters = waiters;
    private readonly PacketSender sender = sender;

    public void OnRequest(IPEndPoint from, IndirectPing request)
    {
        if (!AddressBytes.IsUsable(request.Target) || waiters.Count >= MaxAtATime)
        {
            return;
        }

        var asker = AddressBytes.IsUsable(request.SourceAddress) && request.SourcePort != 0
            ? AddressBytes.ToEndPoint(request.SourceAddress!, request.SourcePort)
            : from;
        var self = states.Self;
        var favour = new Favour(this, asker, request);
        var target = AddressBytes.ToEndPoint(request.Target!, request.Port == 0 ? self.Port : request.Port);
        sender.Send(target, new Ping(favour.SequenceNumber, request.Node, self.Address, self.Port, self.Name));
    }

    private sealed class Favour : IAckWaiter
    {
        private readonly IndirectPings owner;
        private readonly IPEndPoint asker;
        private readonly IndirectPing request;
        private readonly ScheduledTimer timer;

        public Favour(IndirectPings owner, IPEndPoint asker, IndirectPing request)
        {
            this.owner = owner;
            this.asker = asker;
            this.request = request;
            SequenceNumber = owner.waiters.Add(this);
            timer = owner.timers.Schedule(owner.options.Timing.ProbeTimeout, OnSilence);
        }

        public uint SequenceNumber { get; }

        public void OnAck(AckResponse ack)
        {
            timer.Cancel();
            owner.waiters.Remove(SequenceNumber);
            owner.sender.Send(asker, new AckResponse(request.SequenceNumber, Payload: null));
        }

        public void OnNack()
        {
            // Nothing to do. A nack answers only a request for an indirect ping, but this node has sent the target an ordinary ping.
        }

        private void OnSilence()
        {
            owner.waiters.Remove(SequenceNumber);
            if (request.WantsNack)
            {
                owner.sender.Send(asker, new NackResponse(request.SequenceNumber));
            }
        }
    }
}
