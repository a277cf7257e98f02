using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Spectre.Console;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// Shows the state of the cluster repeatedly. On a terminal, each report replaces the one before; in a pipe, the reports follow each other.
/// If the queried node is not ready, the next request goes to another member.
/// </summary>
internal sealed class ClusterStatusWatch(NodeAddress first, CommandOutput output)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly List<NodeAddress> known = [first, .. first.Others.Select(url => first with { Url = url })];

    /// <summary>Shows reports until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => output.IsTable && StyledOutput.CanRedraw
        ? LiveView.RunAsync(RedrawAsync, cancellation)
        : PollAsync(Append, Terminal.Error, cancellation);

    private Task RedrawAsync(LiveView live, CancellationToken cancellation) => PollAsync(
        report => live.Show(new ClusterStatusText(report).ToTable()),
        problem => live.Show(new Text(problem, TerminalTable.Bad)),
        cancellation);

    private void Append(ClusterStatusReport report)
    {
        if (output.IsJson)
        {
            Terminal.Line(CommandOutput.LineOf(report.ToOutput(), CliJson.Default.StatusOutput));
        }
        else if (output.IsTable)
        {
            StyledOutput.Write(new ClusterStatusText(report).ToTable());
        }
        else
        {
            Terminal.Line(new ClusterStatusText(report).ToText() + "\n");
        }
    }

    private async Task PollAsync(Action<ClusterStatusReport> print, Action<string> printError, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(PollInterval);
        do
        {
            var (report, problem) = await AskAnyAsync(cancellation);
            if (report is not null)
            {
                print(report);
            }
            else
            {
                printError(problem);
            }
        }
        while (await timer.WaitForNextTickAsync(cancellation));
    }

    private async Task<(ClusterStatusReport? Report, string Problem)> AskAnyAsync(CancellationToken cancellation)
    {
        var problem = "";
        var ready = await NodeChoice.FirstReadyAsync(known[0] with { Others = [.. known.Skip(1).Select(other => other.Url)] });
        foreach (var address in known.OrderBy(one => one.Url != ready.Url).ToArray())
        {
            using var connection = new NodeConnection(address, Timeout);
            try
            {
                var report = await ClusterStatusReport.CollectAsync(connection, cancellation);
                address.CheckCluster(report.Seen.ClusterId);
                UpdateKnownNodes(address, report.Seen);
                return (report, "");
            }
            catch (KevaException exception)
            {
                problem = problem.Length > 0 ? problem : RequestFailure.Explain(exception, address);
            }
        }

        return (null, problem);
    }

    /// <summary>Adds the members that this node knows. The given addresses stay in front, because they define the cluster.</summary>
    private void UpdateKnownNodes(NodeAddress answered, ClusterModel seen)
    {
        var others = seen.Members
            .Where(member => member.Name != seen.Node)
            .Select(member => answered.ForMember(member.HttpAddress, member.Tls, seen.ClusterId))
            .OfType<NodeAddress>();
        NodeAddress[] all = [.. known.Where(address => address.ClusterId is null || address.ClusterId == seen.ClusterId), .. others];
        known.Clear();
        known.AddRange(all.DistinctBy(address => address.Url));
    }
}
