using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Keva.Benchmarks.Hosts;
using Keva.Client;

namespace Keva.Cluster.Tests.Harness;

/// <summary>Where the clients and commands of a cluster run, and whom they trust.</summary>
/// <param name="host">Their test host; null if the nodes listen on this machine's loopback interface.</param>
internal sealed class ClientSide(TestHost? host = null)
{
    /// <summary>The authority of the nodes' certificates; null without TLS.</summary>
    public string? AuthorityFile { get; set; }

    public string Scheme => AuthorityFile is null ? "http" : "https";

    private Dictionary<string, string> Environment =>
        AuthorityFile is null ? [] : new(StringComparer.Ordinal) { [KevaClientOptions.AuthorityVariable] = AuthorityFile };

    public static string AddressesOf(IEnumerable<NodeUnderTest> nodes) => string.Join(',', nodes.Select(node => node.Url));

    /// <summary>Runs <c>keva</c> to its end.</summary>
    public Task<ProgramResult> RunAsync(params string[] arguments) => KevaProcess.RunAsync(arguments, environment: Environment, host: host);

    /// <summary>Starts a <c>keva</c> command that runs until it is stopped.</summary>
    public KevaProcess Start(params string[] arguments) => KevaProcess.Start(arguments, Environment, directory: null, host: host);

    /// <summary>The options of a .NET client that knows these nodes.</summary>
    public KevaClientOptions OptionsFor(params NodeUnderTest[] nodes) =>
        new() { Addresses = AddressesOf(nodes), Handler = CreateHandler() };

    /// <summary>A client for servers that may die. It reports each lost connection as an <see cref="HttpRequestException"/>.</summary>
    public HttpClient CreateClient(TimeSpan timeout) => new(new ResetHandler(CreateHandler())) { Timeout = timeout };

    public SocketsHttpHandler CreateHandler()
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            ConnectCallback = host is null ? null : host.ConnectAsync,
        };
        if (AuthorityFile is not null)
        {
            var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            trust.CustomTrustStore.ImportFromPemFile(AuthorityFile);
            handler.SslOptions.CertificateChainPolicy = trust;
        }

        return handler;
    }

    // HttpClient does not wrap the exception if a dying server resets a connection right after accepting it.
    private sealed class ResetHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            catch (SocketException exception)
            {
                throw new HttpRequestException(exception.Message, exception);
            }
        }
    }
}
