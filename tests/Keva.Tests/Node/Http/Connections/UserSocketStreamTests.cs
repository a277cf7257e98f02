using System.IO.Pipelines;
using System.Net.Sockets;
using Keva.Node.Http.Connections;

namespace Keva.Tests.Node.Http.Connections;

public sealed class UserSocketStreamTests
{
    [Fact]
    public async Task A_read_across_segments_of_the_pipe_returns_all_its_bytes()
    {
        var sent = new byte[20_000];
        new Random(1).NextBytes(sent);
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(sent);
        await pipe.Writer.CompleteAsync();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await using var stream = new UserSocketStream(pipe.Reader, socket);

        var received = new byte[sent.Length];
        Assert.Equal(5_000, await stream.ReadAsync(received.AsMemory(0, 5_000)));
        Assert.Equal(15_000, await stream.ReadAsync(received.AsMemory(5_000)));
        Assert.Equal(sent, received);
    }
}
