using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Spreading;

/// <summary>Reads the layout, and follows a move of keys.</summary>
internal sealed class SpreadClient(NodeConnection node)
{
    public const string Path = "/v1/spread";

    private const string MoveContinues = "the cluster goes on moving the keys; 'keva spread --status' shows the progress";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(5);

    /// <summary>If the cluster has moved no replica for this long, assume that no node can take the missing replicas.</summary>
    private static readonly TimeSpan MoveIdleTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Long enough for a restart of all nodes.</summary>
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The layout with which the move has ended; null until then.</summary>
    public SpreadModel? Settled { get; private set; }

    public static async Task<SpreadModel> GetAsync(Requester nodes, CancellationToken cancellation)
    {
        var answer = await nodes.AskAsync(new NodeRequest("spread", HttpMethod.Get, Path), cancellation);
        return KevaJson.Read(answer.Body.Span, ApiJson.Default.SpreadModel);
    }

    /// <summary>Returns null if the node does not report the layout. For commands that also work without the layout.</summary>
    public static async Task<SpreadModel?> TryGetAsync(Requester nodes, CancellationToken cancellation)
    {
        try
        {
            return await GetAsync(nodes, cancellation);
        }
        catch (KevaException)
        {
            return null;
        }
    }

    /// <summary>The path that deletes all keys with a prefix. Only a deletion that is not atomic may span several groups.</summary>
    public static string DeletePath(string prefix, bool isAtomic) =>
        "/v1/storage/keys?prefix=" + Uri.EscapeDataString(prefix) + (isAtomic ? "" : "&atomic=false");

    /// <summary>
    /// Shows the progress until all moves have ended. If the node fails, asks the other members. Call
    /// <see cref="NodeConnection.CheckAsync"/> before the move begins, so that the members are known.
    /// </summary>
    /// <param name="fromLayout">Layouts with a lower number are from before the move.</param>
    /// <param name="cancellation">Ends the waiting, but not the move.</param>
    /// <returns>The exit code. If it is not 0, the reason has been printed.</returns>
    public async Task<int> AwaitMoveAsync(long fromLayout, CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            await FollowAsync(fromLayout, stop.Token);
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            Terminal.Error($"stopped waiting, but {MoveContinues}");
            return ExitCode.Failure;
        }
        catch (KevaException exception)
        {
            Terminal.Error($"{RequestFailure.Explain(exception, node.Node).TrimEnd('.')}. As soon as it can, {MoveContinues}");
            return RequestFailure.ExitCodeOf(exception);
        }
    }

    /// <summary>Waits until each part has this many replicas. Returns false if the cluster stops adding replicas before that.</summary>
    public async Task<bool> AwaitReplicasAsync(int replicas, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        await using var cluster = new KevaClient(node.ForCluster(ProgressTimeout));
        var sinceMove = Stopwatch.StartNew();
        var min = int.MaxValue;
        while (sinceMove.Elapsed < MoveIdleTimeout)
        {
            var parts = (await cluster.Operations.GetSpacesAsync(cancellation)).Where(space => SpreadModel.IsPart(space.Prefix)).ToArray();
            var missing = parts.Sum(part => part.IsEnding ? 0 : Math.Max(0, replicas - part.Members.Count));
            if (missing == 0)
            {
                return true;
            }

            if (missing < min || parts.Any(part => part.MovingTo is not null))
            {
                min = Math.Min(min, missing);
                sinceMove.Restart();
            }

            progress.Print(() => $"waiting for {SpreadText.Count(missing, "replica")}");
            await Task.Delay(PollInterval, cancellation);
        }

        return false;
    }

    private async Task FollowAsync(long layout, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        var cluster = node.ForCluster(PollTimeout);
        var silence = Stopwatch.StartNew();
        string? reported = null;
        while (true)
        {
            // Each node answers from its own copy of the layout. A node that lags behind may not know of the move yet.
            var seen = await PollAsync(cluster, mayFail: silence.Elapsed < ProgressTimeout, cancellation);
            if (seen is null || seen.Layout <= layout)
            {
                // This node may be cut off from the others.
                cluster.FailOver();
            }

            var obstacle = silence.Elapsed > PollTimeout ? "no node reports the progress" : null;
            if (seen is not null && seen.Layout >= layout)
            {
                if (seen.Move is not { } move)
                {
                    Settled = seen;
                    return;
                }

                silence.Restart();
                layout = seen.Layout;
                obstacle = move.Obstacle;
                progress.Print(() => SpreadText.BarOf(move));
            }

            if (obstacle is not null && obstacle != reported)
            {
                // An obstacle gets a line of its own, because it may be wider than the terminal, and a script's log needs it, too.
                progress.Clear();
                Terminal.Error($"waiting: {Terminal.OneLine(obstacle)}");
                reported = obstacle;
            }

            await Task.Delay(PollInterval, cancellation);
        }
    }

    private static async Task<SpreadModel?> PollAsync(Requester cluster, bool mayFail, CancellationToken cancellation)
    {
        try
        {
            return await GetAsync(cluster, cancellation);
        }
        catch (KevaException exception) when (exception.IsTransient && mayFail)
        {
            return null;
        }
    }
}
