using Keva.Cluster.Tests.Harness.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Node.Transport.Links;
using Keva.Node.Transport.Tcp;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Node.Security;

namespace Keva.Tests.Node.Transport.Links;

/// <summary>A caller, a relay and a target, with real sockets and TLS.</summary>
public sealed class RelayTests : IAsyncLifetime
{
    private readonly CertificateFolder folder = new();
    private readonly LinkedNode caller;
    private readonly LinkedNode relay;
    private readonly LinkedNode target;
    private readonly NetworkLink direct;
    private readonly NetworkLink secondLeg;

    public RelayTests()
    {
        caller = new LinkedNode(1, folder);
        relay = new LinkedNode(2, folder, options => options with { MaxSplicesPerMember = 5, MaxSplices = 6 });
        target = new LinkedNode(3, folder);
        direct = new NetworkLink(target.Port);
        secondLeg = new NetworkLink(target.Port);
    }

    private PeerRoute Detour => new(target.Hello.Node, target.Target.Addresses.PeerAddress, relay.Target);

    private PeerCounters Counters => caller.Network.Traffic.Of(target.Hello.Name);

    public async ValueTask InitializeAsync() => await relay.ConnectAsync(caller.Target, target.At(secondLeg.Port));

    public async ValueTask DisposeAsync()
    {
        foreach (var part in new IAsyncDisposable[] { caller, relay, target, direct, secondLeg })
        {
            await part.DisposeAsync();
        }

        folder.Dispose();
    }

    [Fact]
    public async Task No_message_is_lost_or_doubled_on_the_way_to_a_relay_and_back()
    {
        var lane = await caller.ConnectAsync(relay.Target, target.At(direct.Port));
        var sent = 0;
        await SendUntilAsync(() => sent >= 10);
        direct.Cut();
        await SendUntilAsync(() => Counters.Relay == relay.Hello.Name);
        direct.Heal();
        await SendUntilAsync(() => Counters.Relay is null && relay.Network.Traffic.Splices == 0);

        for (var number = 1; number <= sent; number++)
        {
            var request = (ClientRequest)(await target.Inbound.NextMessage()).Message;
            Assert.Equal(number, request.Number);
            Assert.Equal(number % 7 * 4000 + 1, request.Content.Length);
        }

        Task SendUntilAsync(Func<bool> condition) => UntilAsync(() =>
        {
            Assert.True(lane.TrySend(GroupId.Zero, new ClientRequest(++sent, new byte[sent % 7 * 4000 + 1])));
            return condition();
        });
    }

    [Fact]
    public async Task A_message_that_needs_seconds_on_a_slow_link_moves_no_lane()
    {
        var lane = await caller.ConnectAsync(relay.Target, target.At(direct.Port));
        direct.BytesPerSecond = 256 * 1024;

        Assert.True(lane.TrySend(GroupId.Zero, new ClientRequest(1, new byte[800 * 1024])));
        await target.Inbound.NextMessage();

        Assert.Equal(0, Counters.LaneMoves);
    }

    [Fact]
    public async Task Only_a_member_with_its_own_certificate_can_use_the_relay()
    {
        using var otherAuthority = new CertificateFolder();
        await File.AppendAllTextAsync(otherAuthority.Ca, await File.ReadAllTextAsync(folder.Ca));
        await using var foreigner = new LinkedNode(1, otherAuthority);
        await using var outsider = new LinkedNode(4, folder);
        (RouteDialer, PeerHello, string Reason)[] strangers =
        [
            (new RouteDialer(caller.Options, tls: null), caller.Hello, "TLS"),
            (foreigner.Dialer, caller.Hello, "certificate"),
            (outsider.Dialer, caller.Hello, "certificate"),
            (outsider.Dialer, outsider.Hello, "not a member"),
            (outsider.Dialer, outsider.Hello with { Node = caller.Hello.Node }, "not a member"),
        ];

        foreach (var (dialer, hello, reason) in strangers)
        {
            Assert.False(await dialer.ProbeAsync(Detour, hello, CancellationToken.None));
            Assert.Contains(reason, (await relay.Inbound.NextRejection()).Reason, StringComparison.Ordinal);
        }

        Assert.True(await caller.Dialer.ProbeAsync(Detour, caller.Hello, CancellationToken.None));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_removed_member_loses_its_splices_and_gets_no_new_ones(bool isCallerRemoved)
    {
        using var splice = await SpliceAsync(caller, target);
        await UntilSplicesAsync(1);

        relay.Network.SetMembers([isCallerRemoved ? target.Target : caller.Target]);

        await UntilSplicesAsync(0);
        Assert.False(await caller.Dialer.ProbeAsync(Detour, caller.Hello, CancellationToken.None));
    }

    [Fact]
    public async Task A_removed_authority_loses_its_splices()
    {
        using var second = new CertificateFolder();
        var trusted = await File.ReadAllTextAsync(folder.Ca);
        await File.AppendAllTextAsync(second.Ca, trusted);
        File.Copy(second.Ca, folder.Ca, overwrite: true);
        relay.Certificates.Reload();
        await using var member = new LinkedNode(1, second);
        using var splice = await SpliceAsync(member, target);
        await UntilSplicesAsync(1);

        await File.WriteAllTextAsync(folder.Ca, trusted);
        relay.Certificates.Reload();

        await UntilSplicesAsync(0);
    }

    [Fact]
    public async Task Splices_are_limited_for_each_member_and_in_all()
    {
        var open = new List<EstablishedSocket>();
        foreach (var (from, to, requests, total) in new[] { (caller, target, 6, 5), (target, caller, 2, 6) })
        {
            open.AddRange(await Task.WhenAll(Enumerable.Range(0, requests).Select(_ => SpliceAsync(from, to))));
            Assert.Contains("too many splices", (await relay.Inbound.NextRejection()).Reason, StringComparison.Ordinal);
            Assert.Equal(total, relay.Network.Traffic.Splices);
        }

        open.ForEach(splice => splice.Dispose());
        await UntilSplicesAsync(0);
    }

    [Fact]
    public async Task A_stalled_receiver_blocks_the_sender_instead_of_filling_the_relay()
    {
        secondLeg.Cut();
        using var splice = await SpliceAsync(caller, target);
        var mebibyte = new byte[1024 * 1024];

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            // More than the buffers of the sockets on the way.
            for (var i = 0; i < 128; i++)
            {
                using var blocked = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));
                await splice.Channel.Input.WriteAsync(mebibyte, blocked.Token);
            }
        });
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(2 * RecordingPeers.Deadline);
        while (!condition())
        {
            await Task.Delay(10, deadline.Token);
        }
    }

    private Task UntilSplicesAsync(int count) => UntilAsync(() => relay.Network.Traffic.Splices == count);

    private Task<EstablishedSocket> SpliceAsync(LinkedNode from, LinkedNode to) => from.Dialer.DialAsync(
        new PeerRoute(relay.Hello.Node, relay.Target.Addresses.PeerAddress),
        PeerLane.Bulk,
        from.Hello,
        new ConnectionPurpose(PurposeKind.Splice, Target: to.Hello.Node),
        CancellationToken.None);
}
