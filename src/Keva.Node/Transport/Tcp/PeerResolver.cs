using System.Net;
using System.Net.Sockets;

namespace Keva.Node.Transport.Tcp;

/// <summary>
/// Finds the IP addresses of a peer. After a peer has moved, name servers may give its old address, or none, for as long as they cache the
/// name. Gossip knows the new address sooner. The name's addresses still come first, because an operator may route the name elsewhere.
/// </summary>
/// <param name="resolveName">Asks the name servers.</param>
internal sealed class PeerResolver(Func<string, CancellationToken, Task<IPAddress[]>> resolveName)
{
    /// <summary>Given the host and the port that a live node announces, returns the address of its gossip.</summary>
    public required Func<string, int, IPAddress?> FindByGossip { get; init; }

    /// <exception cref="IOException">No address was found in time.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, int port, TimeSpan time, CancellationToken closing)
    {
        if (IPAddress.TryParse(host, out var literal))
        {
            return [literal];
        }

        if (FindByGossip(host, port) is not { } gossiped)
        {
            return await ResolveNameAsync(host, time, closing);
        }

        try
        {
            // A silent name server must leave time for the connection.
            var named = await ResolveNameAsync(host, time / 2, closing);
            return [.. named.Union([gossiped])];
        }
        catch (IOException)
        {
            return [gossiped];
        }
    }

    private async Task<IPAddress[]> ResolveNameAsync(string host, TimeSpan time, CancellationToken closing)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(closing);
        deadline.CancelAfter(time);
        try
        {
            return await resolveName(host, deadline.Token).WaitAsync(deadline.Token);
        }
        catch (SocketException exception)
        {
            throw new IOException($"the name '{host}' cannot be resolved: {exception.Message}", exception);
        }
        catch (OperationCanceledException exception) when (!closing.IsCancellationRequested)
        {
            throw new IOException($"the name '{host}' was not resolved within {time.TotalSeconds:0.###} s", exception);
        }
    }
}
