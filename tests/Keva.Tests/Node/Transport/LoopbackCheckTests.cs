using System.Net;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Transport;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Transport;

public sealed class LoopbackCheckTests
{
    // No machine has an address in TEST-NET-1 (RFC 5737).
    private static readonly HostAndPort Elsewhere = new("192.0.2.7", 3700);
    private static readonly HostAndPort Own = new("kv1", 3700);

    [Fact]
    public async Task A_node_warns_if_its_name_resolves_to_loopback_while_its_peers_are_remote()
    {
        IPEndPoint[] listening = [new(IPAddress.Parse("127.0.1.1"), 3700)];

        var problem = await LoopbackCheck.ValidateAsync(listening, Own, [new HostAndPort("localhost", 3701), Elsewhere]);

        Assert.Equal(
            "no other machine reaches this node, because 'kv1' is 127.0.1.1 here, but 192.0.2.7:3700 is on another machine", problem);
    }

    [Fact]
    public async Task A_local_cluster_or_an_external_listener_causes_no_loopback_warning()
    {
        Assert.Null(await LoopbackCheck.ValidateAsync(
            [new(IPAddress.Loopback, 3700)], Own, [new HostAndPort("localhost", 3701), new HostAndPort("127.0.0.1", 3702)]));
        Assert.Null(await LoopbackCheck.ValidateAsync(
            [new(IPAddress.Loopback, 3700), new(IPAddress.Parse("192.0.2.6"), 3700)], Own, [Elsewhere]));
    }

    [Fact]
    public void Every_view_of_an_unready_node_includes_the_cause_of_its_isolation()
    {
        var ready = Views.Leading("host1");
        var views = new ClusterViewHolder(ready with { IsReady = false, NotReadyReason = "missing: host2" }, GroupStatusSource.Instance);

        views.Isolate("nobody gets here");
        Assert.Equal("missing: host2; nobody gets here", views.Current.NotReadyReason);
        views.Publish(new ViewPublished(ready with { IsReady = false, NotReadyReason = "missing: host3" }, null));
        Assert.Equal("missing: host3; nobody gets here", views.Current.NotReadyReason);
        views.Publish(new ViewPublished(ready, null));
        Assert.Same(ready, views.Current);
    }
}
