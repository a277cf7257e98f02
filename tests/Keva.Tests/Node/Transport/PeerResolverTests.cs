using System.Net;
using System.Net.Sockets;
using Keva.Node.Transport.Tcp;

namespace Keva.Tests.Node.Transport;

/// <summary>These tests fake the name server: no name is looked up.</summary>
public sealed class PeerResolverTests
{
    private static readonly IPAddress Old = IPAddress.Parse("10.0.0.1");
    private static readonly IPAddress New = IPAddress.Parse("10.0.0.2");

    [Fact]
    public async Task The_address_from_gossip_follows_a_cached_address_and_appears_once()
    {
        Assert.Equal([Old, New], await ResolveAsync("db1", () => Task.FromResult<IPAddress[]>([Old])));
        Assert.Equal([New], await ResolveAsync("db1", () => Task.FromResult<IPAddress[]>([New])));
    }

    [Fact]
    public async Task Gossip_stands_in_for_a_name_server_that_denies_the_name_or_is_silent()
    {
        Assert.Equal([New], await ResolveAsync("db1", Denial));
        Assert.Equal([New], await ResolveAsync("db1", () => new TaskCompletionSource<IPAddress[]>().Task));
    }

    [Fact]
    public async Task A_name_that_gossip_does_not_know_fails_with_the_answer_of_the_name_server()
    {
        var failure = await Assert.ThrowsAsync<IOException>(() => ResolveAsync("db2", Denial));

        Assert.StartsWith("the name 'db2' cannot be resolved", failure.Message, StringComparison.Ordinal);
    }

    private static Task<IPAddress[]> Denial() => Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound));

    private static Task<IPAddress[]> ResolveAsync(string host, Func<Task<IPAddress[]>> nameServer) =>
        new PeerResolver((_, _) => nameServer()) { FindByGossip = (name, _) => name == "db1" ? New : null }
            .ResolveAsync(host, 3700, TimeSpan.FromMilliseconds(100), CancellationToken.None)
            .WaitAsync(RecordingPeers.Deadline);
}
