using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Keva.Node.Base;

namespace Keva.Node.Security;

/// <summary>
/// Performs a TLS handshake in memory, in which client and server both present the same certificate. The operating system decides which key
/// lengths, curves and signatures are allowed, and only a handshake shows whether it accepts the certificate and its key.
/// </summary>
internal static class TlsSelfTest
{
    private static readonly PipeOptions Inline = new(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);

    /// <summary>Why TLS connections with the certificate fail; null if they work.</summary>
    public static string? Validate(SslStreamCertificateContext certificate)
    {
        var up = new Pipe(Inline);
        var down = new Pipe(Inline);
        using var server = new SslStream(new DuplexStream(up.Reader.AsStream(), down.Writer.AsStream()));
        using var client = new SslStream(
            new DuplexStream(down.Reader.AsStream(), up.Writer.AsStream()), leaveInnerStreamOpen: false, static (_, _, _, _) => true);
        var problems = Task.WhenAll(
            TryAsync(
                server, server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = certificate })),
            TryAsync(client, client.AuthenticateAsClientAsync("localhost"))).GetAwaiter().GetResult();
        return problems[0] ?? problems[1];
    }

    private static async Task<string?> TryAsync(SslStream stream, Task handshake)
    {
        try
        {
            await handshake;
            return null;
        }
        catch (Exception exception) when (exception is AuthenticationException or IOException)
        {
            return exception.GetBaseException().Message;
        }
        finally
        {
            if (!handshake.IsCompletedSuccessfully)
            {
                // Close the stream, or the other end of the handshake would wait forever.
                await stream.DisposeAsync();
            }
        }
    }

    private sealed class DuplexStream(Stream input, Stream output) : UnseekableStream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.ReadAsync(buffer, cancellationToken);

        public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.WriteAsync(buffer, cancellationToken);

        public override void Flush() => output.Flush();

        public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);

        protected override void Dispose(bool disposing)
        {
            input.Dispose();
            output.Dispose();
            base.Dispose(disposing);
        }
    }
}
