using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Keva.Node.Base.Network;
using Keva.Node.Http.Answers;
using Keva.Node.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Keva.Node.Http.Connections;

/// <summary>A feature of a connection whose client has shown a certificate. The connection ends if the authority is removed.</summary>
internal sealed record ClientAuthority(CancellationToken Removed);

/// <summary>
/// Handles TLS on the connections of users, before HTTP uses them. While the cluster is migrating to TLS, also accepts connections without
/// TLS. Users need no certificate.
/// </summary>
/// <param name="certificates">The node's own certificate.</param>
/// <param name="refuse">Called with a connection that fails or is refused, and the reason.</param>
/// <param name="nodeName">
/// Returns the node's name. A refusal includes the name, so that the client can tell that a Keva node has answered.
/// </param>
internal sealed class UserTls(CertificateStore certificates, Action<ConnectionContext, string> refuse, Func<string> nodeName)
{
    // Browsers open some connections before they need them. So the timeout for the first byte is as long as the idle timeout between two
    // requests.
    private static readonly TimeSpan FirstByteTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Changes the options of each handshake, for a port that needs other protocols or the clients' certificates.</summary>
    public required Action<ConnectionContext, SslServerAuthenticationOptions>? BeforeHandshake { get; init; }

    public required Action<ConnectionContext, SslStream>? AfterHandshake { get; init; }

    /// <summary>Makes each connection pass through this class before <paramref name="next"/> gets it.</summary>
    public ConnectionDelegate Wrap(ConnectionDelegate next) => connection => ServeAsync(connection, next);

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
            ?? CancellationToken.None;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, stopping);
        deadline.CancelAfter(FirstByteTimeout);
        if (await PeekAsync(connection.Transport.Input, deadline.Token) is not { } first)
        {
            return;
        }

        if (FirstByte.Classify(first) == ConnectionKind.Tls)
        {
            deadline.CancelAfter(HandshakeTimeout);
            await ServeTlsAsync(connection, next, deadline);
        }
        else if (certificates.Mode.AcceptsPlaintext())
        {
            await next(connection);
        }
        else
        {
            refuse(connection, "it uses HTTP without TLS, and this node takes only HTTPS");
            await RefusePlaintextAsync(connection.Transport);
        }
    }

    /// <summary>Returns the first byte without removing it from the input; null if none comes.</summary>
    private static async Task<byte?> PeekAsync(PipeReader input, CancellationToken cancellation)
    {
        try
        {
            var read = await input.ReadAsync(cancellation);
            byte? first = read.Buffer.IsEmpty ? null : read.Buffer.FirstSpan[0];
            input.AdvanceTo(read.Buffer.Start);
            return first;
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return null;
        }
    }

    private async Task ServeTlsAsync(ConnectionContext connection, ConnectionDelegate next, CancellationTokenSource deadline)
    {
        var clear = connection.Transport;
        await using var stream = new SslStream(
            new UserSocketStream(clear.Input, connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket));
        if (await TryHandshakeAsync(connection, stream, deadline) is { } problem)
        {
            refuse(connection, problem);
            return;
        }

        var secured = new TlsPipes(stream);
        connection.Transport = secured;
        connection.Features.Set<ITlsConnectionFeature>(TlsFeature.Instance);
        AfterHandshake?.Invoke(connection, stream);
        try
        {
            var authorityRemoved = connection.Features.Get<ClientAuthority>()?.Removed ?? CancellationToken.None;
            await using var removal = authorityRemoved.Register(connection.Abort);
            await next(connection);
        }
        finally
        {
            await secured.Input.CompleteAsync();
            await secured.Output.CompleteAsync();
            connection.Transport = clear;
            await ShutdownAsync(stream);
        }
    }

    private async Task<string?> TryHandshakeAsync(ConnectionContext connection, SslStream stream, CancellationTokenSource deadline)
    {
        try
        {
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = certificates.Current.Context,
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
                ApplicationProtocols = [SslApplicationProtocol.Http11],
            };
            BeforeHandshake?.Invoke(connection, options);
            await stream.AuthenticateAsServerAsync(options, deadline.Token);

            // The handshake is complete, so the connection may now stay open as long as the client likes.
            deadline.CancelAfter(Timeout.InfiniteTimeSpan);
            return null;
        }
        catch (AuthenticationException exception)
        {
            return $"TLS failed: {exception.InnerException?.Message ?? exception.Message}";
        }
        catch (OperationCanceledException)
        {
            return $"TLS was not agreed on within {HandshakeTimeout.TotalSeconds:0} s";
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return "it ended the connection in the middle of the TLS handshake: perhaps it does not trust the certificate";
        }
    }

    // Shuts TLS down in an orderly way, which tells the client that it has received all data.
    private static async Task ShutdownAsync(SslStream stream)
    {
        try
        {
            await stream.ShutdownAsync().WaitAsync(ShutdownTimeout);
        }
        catch (Exception exception)
            when (exception is TimeoutException or InvalidOperationException || ConnectionErrors.IsDisconnect(exception))
        {
            // The client has disconnected.
        }
    }

    /// <summary>
    /// Tells a client that connected without TLS to use HTTPS. The answer contains the node's name, which shows the client that a node has
    /// answered.
    /// </summary>
    private async Task RefusePlaintextAsync(IDuplexPipe transport)
    {
        const string Body = """{"error":"This node takes only HTTPS: use its address with https://.","code":"bad_request"}""";
        var answer =
            $"HTTP/1.1 400 Bad Request\r\n{KevaHeaders.Node}: {nodeName()}\r\nContent-Type: application/json\r\n"
            + $"Content-Length: {Body.Length}\r\nConnection: close\r\n\r\n{Body}";
        using var deadline = new CancellationTokenSource(ShutdownTimeout);
        try
        {
            await transport.Output.WriteAsync(Encoding.ASCII.GetBytes(answer), deadline.Token);

            // If this node closed the connection while the client is still sending, the connection would be reset, and the answer could get
            // lost.
            await transport.Output.CompleteAsync();
            for (var read = default(ReadResult); !read.IsCompleted;)
            {
                read = await transport.Input.ReadAsync(deadline.Token);
                transport.Input.AdvanceTo(read.Buffer.End);
            }
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            // Ignore the error: the client is refused anyway.
        }
    }

    private sealed class TlsPipes(SslStream stream) : IDuplexPipe
    {
        public PipeReader Input { get; } = PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true, useZeroByteReads: true));

        public PipeWriter Output { get; } = PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true));
    }

    /// <summary>Tells the HTTP server that the connection uses TLS.</summary>
    private sealed class TlsFeature : ITlsConnectionFeature
    {
        public static readonly TlsFeature Instance = new();

        public X509Certificate2? ClientCertificate { get => null; set => throw new NotSupportedException(); }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult<X509Certificate2?>(null);
    }
}
