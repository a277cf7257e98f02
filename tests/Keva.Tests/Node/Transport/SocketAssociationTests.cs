using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Remote.Transport;
using Keva.Node.Transport;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Framing;
using Keva.Node.Transport.Tcp;

namespace Keva.Tests.Node.Transport;

public sealed class SocketAssociationTests
{
    [Theory]
    [InlineData("")]
    [InlineData("this text is no frame of the protocol")]
    public async Task An_association_keeps_the_reason_for_its_end_although_Akka_releases_it_at_once(string input)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await peer.ConnectAsync(listener.LocalEndpoint);
        var channel = new PeerChannel(await listener.AcceptSocketAsync());
        var connection = new EstablishedSocket(channel, new FrameReader(channel.Input), Samples.Version, Samples.Formed);
        var address = new Address("keva", "keva");
        var association = new SocketAssociation(connection, new PeerCounters(), 1000, address, address, DisassociateInfo.Unknown);
        association.ReadHandlerSource.SetResult(new ReleasingListener(association));

        await peer.SendAsync(Encoding.ASCII.GetBytes(input));
        peer.Shutdown(SocketShutdown.Send);

        var end = await association.Ended.WaitAsync(RecordingPeers.Deadline);
        Assert.Equal((input.Length > 0, false), (end.IsMalformed, end.IsReleased));
    }

    private sealed class ReleasingListener(SocketAssociation association) : IHandleEventListener
    {
        public void Notify(IHandleEvent ev) => association.Release();
    }
}
