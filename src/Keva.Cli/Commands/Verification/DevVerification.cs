using Keva.Cli.Connection;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Commands.Verification;

/// <summary><c>keva dev --verify</c>: verifies a cluster on this machine while killing and pausing its nodes.</summary>
internal static class DevVerification
{
    /// <param name="cluster">The cluster. All its nodes must be running.</param>
    /// <param name="duration">For how long faults are injected; null for no limit.</param>
    /// <param name="stop">Ends the run. The report is still printed.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(DevCluster cluster, TimeSpan? duration, CancellationToken stop)
    {
        // If the cluster has tokens from an earlier start, the user must pass one in KEVA_TOKEN.
        if (!NodeAddress.TryFind(
            string.Join(',', cluster.Nodes.Select(node => node.Url)), ca: null, tokenFile: null, out var address, out var problem))
        {
            Terminal.Error(problem);
            return ExitCode.Usage;
        }

        var output = new CommandOutput(Console.IsOutputRedirected ? OutputFormat.Text : OutputFormat.Table);
        using var connection = new NodeConnection(address);
        using var display = new VerifyDisplay(output, TimeProvider.System);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        if (duration is { } time)
        {
            end.CancelAfter(time);
        }

        var faults = new DevFaultInjector(cluster, display.PrintFault, new Random()).RunAsync(end.Token);
        try
        {
            var load = VerifyLoad.Default with { Spaces = SpaceSelection.All };
            return await VerifyCommand.RunAsync(connection, output, display, load, duration: null, end.Token);
        }
        catch (KevaException exception)
        {
            Terminal.Error(RequestFailure.Explain(exception, address));
            return RequestFailure.ExitCodeOf(exception);
        }
        finally
        {
            await end.CancelAsync();
            await faults;
        }
    }
}
