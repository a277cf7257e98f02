using System.Net.Sockets;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport.Tcp;
using Keva.Raft;

namespace Keva.Node.Transport.Links;

/// <summary>
/// Copies bytes between two members whose own link is broken. Their greetings and their TLS run end to end inside such a splice. The
/// relay reads more only after it has written what it read, so a stalled receiver stalls the sender.
/// </summary>
internal sealed class Relay(PeerNetworkOptions options, LinkMonitor links, PeerTraffic traffic, CancellationToken stopping)
{
    private const int BufferBytes = 64 * 1024;

    private readonly Lock gate = new();
    private readonly List<Splice> splices = [];

    /// <summary>Serves a request for a splice until either side closes. Returns a reason if the request deserves a log line.</summary>
    public async Task<string?> SpliceAsync(EstablishedSocket caller)
    {
        if (!links.IsMember(caller.Remote))
        {
            return $"'{caller.Remote.Name}' asked for a relay, but is not a member";
        }

        // This is no rejection: whenever a member is down, the others ask for it.
        var target = caller.Purpose.Target;
        if (!options.Settings.Relay
            || links.NameOf(target) is not { } name
            || !PeerAddress.TryParse(links.DirectAddressOf(target) ?? "", out var host, out var port))
        {
            return null;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, caller.Channel.OnAuthorityRemoved.Token);
        var splice = new Splice(caller.Remote, target, name, IsLane: caller.Purpose.LaneId != 0, ending);
        if (!TryAdd(splice))
        {
            return $"too many splices: the limit is {options.MaxSplicesPerMember} for each member, and {options.MaxSplices} in all";
        }

        try
        {
            await using var far = new NetworkStream(await PeerDialer.ConnectAsync(host, port, options, ending.Token), ownsSocket: true);
            var near = caller.Channel.Input;
            Task[] copies = [near.CopyToAsync(far, BufferBytes, ending.Token), far.CopyToAsync(near, BufferBytes, ending.Token)];
            await Task.WhenAny(copies);
            await ending.CancelAsync();
            await Task.WhenAll(copies);
            return null;
        }
        finally
        {
            lock (gate)
            {
                splices.Remove(splice);
                Publish();
            }
        }
    }

    /// <summary>Ends the splices of nodes that are no longer members, or that this node no longer reaches or trusts.</summary>
    public void Tick()
    {
        lock (gate)
        {
            foreach (var splice in splices)
            {
                if (!links.IsMember(splice.Caller) || !links.IsConnectedMember(splice.Target))
                {
                    _ = splice.Ending.CancelAsync();
                }
            }
        }
    }

    private bool TryAdd(Splice splice)
    {
        lock (gate)
        {
            if (splices.Count >= options.MaxSplices
                || splices.Count(other => other.Caller.Node == splice.Caller.Node) >= options.MaxSplicesPerMember)
            {
                return false;
            }

            splices.Add(splice);
            Publish();
            return true;
        }
    }

    private void Publish()
    {
        traffic.Splices = splices.Count;
        traffic.RelayedLanes = [.. splices.Where(splice => splice.IsLane).Select(splice => (splice.Caller.Name, splice.TargetName))];
    }

    private sealed record Splice(PeerHello Caller, NodeId Target, string TargetName, bool IsLane, CancellationTokenSource Ending);
}
