using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Cli.Security;
using Keva.Client;
using Keva.Node.Hosting.Settings;
using Keva.Node.Http.Routes.Cluster;
using Keva.Node.Security.Tls;

namespace Keva.Cli.Commands.Restarts;

/// <summary>Follows the cluster's status through the node of this machine.</summary>
internal sealed class ClusterObserver(NodeAddress address) : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // A reason that passes within this time is not worth a line.
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);

    private readonly NodeConnection connection = new(address, RequestTimeout);

    /// <summary>Reads the standard input only if the node asks for a token, because SSH keeps an unused input open.</summary>
    /// <exception cref="IOException">The node does not answer, or refuses the token.</exception>
    public static async Task<ClusterObserver> ConnectAsync(NodeSettings settings, CancellationToken cancellation)
    {
        var address = AddressOf(settings);
        var failure = await TryAskAsync(address, cancellation);
        if (failure is not null && IsRefusal(failure))
        {
            address = address with { Token = await ReadTokenAsync(cancellation) };
            failure = await TryAskAsync(address, cancellation);
        }

        return failure switch
        {
            null => new ClusterObserver(address),
            _ when IsRefusal(failure) => throw new IOException(
                $"the node refuses the token: {RequestFailure.ReasonOf(failure)}. Nothing was changed"),
            _ => throw new IOException(
                $"{RequestFailure.ReasonOf(failure)}. Nothing was changed. If this node is broken or stopped, add --force"),
        };
    }

    /// <summary>
    /// While a cluster switches to TLS or back, the running node is one step away from its settings. The scheme must suit both steps.
    /// </summary>
    public static string SchemeFor(TlsMode mode) => mode is TlsMode.Send or TlsMode.Required ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;

    /// <summary>Returns the first report without an obstacle. If the time runs out, returns the last obstacle instead.</summary>
    public async Task<(ClusterStatusReport? Report, string? Obstacle)> WaitAsync(
        Func<ClusterStatusReport, string?> findObstacle, TimeSpan patience, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        var nextLine = QuietTime;
        while (true)
        {
            string? obstacle;
            try
            {
                var report = await ClusterStatusReport.CollectAsync(connection, cancellation);
                if ((obstacle = findObstacle(report)) is null)
                {
                    return (report, null);
                }
            }
            catch (KevaException failure)
            {
                obstacle = RequestFailure.ReasonOf(failure);
            }

            if (waited.Elapsed >= patience)
            {
                return (null, obstacle);
            }

            if (waited.Elapsed >= nextLine)
            {
                Terminal.Line($"Waiting: {obstacle}");
                nextLine = 2 * waited.Elapsed;
            }

            await Task.Delay(Interval, cancellation);
        }
    }

    /// <summary>Returns the obstacle; null if the node has the permit to stop.</summary>
    public async Task<string?> TakePermitAsync(PermitWait wait, CancellationToken cancellation)
    {
        try
        {
            return await AwaitPermitAsync(wait, cancellation);
        }
        catch (OperationCanceledException)
        {
            // The node goes on with the last request, and may get the permit.
            await ReturnPermitAsync();
            throw;
        }
    }

    /// <summary>If this fails, the permit expires.</summary>
    public Task ReturnPermitAsync() => AskForPermitAsync([.. """{"cancel":true}"""u8], CancellationToken.None);

    public void Dispose() => connection.Dispose();

    private async Task<string?> AwaitPermitAsync(PermitWait wait, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        for (string? holder = null; ; await Task.Delay(Interval, cancellation))
        {
            var permit = await AskForPermitAsync([.. "{}"u8], cancellation);
            if (permit.Granted)
            {
                return null;
            }

            var isOver = wait.IsOver(permit, waited.Elapsed);
            if (isOver)
            {
                return permit.Holder is null ? permit.Reason : $"{permit.Holder} still has the stop permit, and --wait has passed";
            }

            if (permit.Holder is not null && permit.Holder != holder)
            {
                holder = permit.Holder;
                Terminal.Line($"Waiting: {permit.Reason}");
            }
        }
    }

    private async Task<StopPermitModel> AskForPermitAsync(byte[] request, CancellationToken cancellation)
    {
        try
        {
            return await connection.PostAsync(StopPermitEndpoint.Path, request, ApiJson.Default.StopPermitModel, cancellation);
        }
        catch (KevaException failure)
        {
            return new StopPermitModel(Granted: false, RequestFailure.ReasonOf(failure));
        }
    }

    private static NodeAddress AddressOf(NodeSettings settings)
    {
        TrustedAuthorities? trusted = null;
        if (settings.Security.Mode != TlsMode.Off && !TrustedAuthorities.TryFind(settings.Security.Ca, out trusted, out var problem))
        {
            throw new InputException(problem);
        }

        var url = new Uri($"{SchemeFor(settings.Security.Mode)}://{settings.HttpEndpoint}");
        return new NodeAddress(url, "the node's address") { Trusted = trusted };
    }

    // Of all that the status reads, the warnings need the highest right.
    private static async Task<KevaException?> TryAskAsync(NodeAddress address, CancellationToken cancellation)
    {
        try
        {
            using var trial = new NodeConnection(address, RequestTimeout);
            await new ClusterClient(trial).GetWarningsAsync(cancellation);
            return null;
        }
        catch (KevaException failure)
        {
            return failure;
        }
    }

    private static bool IsRefusal(KevaException failure) => failure.Code is "unauthenticated" or "forbidden";

    private static async Task<string> ReadTokenAsync(CancellationToken cancellation)
    {
        // A terminal would show the token.
        if (Console.IsInputRedirected)
        {
            Terminal.Line("Reading the token from the standard input.");
            await foreach (var line in CommandInput.ReadLinesAsync(cancellation))
            {
                return line.Trim() is [_, ..] token && token.All(c => c is > ' ' and <= '~') ? token : throw NoToken();
            }
        }

        throw NoToken();

        static InputException NoToken() =>
            new("the cluster asks for a token; pass one on the standard input, as in 'keva restart < admin.token'. Nothing was changed");
    }
}
