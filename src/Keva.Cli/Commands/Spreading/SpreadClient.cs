using System.Diagnostics;
using Keva.Cli.Commands.Copies;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Spreading;

/// <summary>Reads the layout, and follows a move of keys.</summary>
internal sealed class SpreadClient(NodeConnection node)
{
    public const string Path = "/v1/spread";

    private const string GoesOn = "the cluster goes on moving the keys; 'keva spread --status' shows the progress";

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LookTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Long enough for a restart of all nodes.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(5);

    /// <summary>Shorter obstacles are normal: new parts must first elect their leaders.</summary>
    private static readonly TimeSpan ShortestObstacle = TimeSpan.FromSeconds(3);

    /// <summary>Returns the layout. A node whose release cannot spread keys counts as a cluster that has spread nothing.</summary>
    public static async Task<SpreadModel> GetAsync(Requester nodes, CancellationToken cancellation)
    {
        const int NotFound = 404;
        var answer = await nodes.AskAsync(new NodeRequest("spread", HttpMethod.Get, Path), cancellation, expected: NotFound);
        return answer.Status == NotFound ? SpreadModel.None : KevaJson.Read(answer.Body.Span, CliJson.TypeOf<SpreadModel>());
    }

    /// <summary>Returns null if the node does not tell the layout. For commands that also work without the layout.</summary>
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
    public static string PathOfDeletion(string prefix, bool isAtomic) =>
        "/v1/storage/keys?prefix=" + Uri.EscapeDataString(prefix) + (isAtomic ? "" : "&atomic=false");

    /// <summary>
    /// Shows the progress until no move is under way. If the node fails, asks the other members. Call
    /// <see cref="NodeConnection.CheckAsync"/> before the move begins, so that the members are known.
    /// </summary>
    /// <returns>The exit code. If it is not 0, the reason has been printed.</returns>
    public async Task<int> AwaitMoveAsync(CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            await FollowAsync(stop.Token);
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            Terminal.Error($"stopped waiting, but {GoesOn}");
            return ExitCode.Failure;
        }
        catch (KevaException exception)
        {
            Terminal.Error($"{RequestFailure.Explain(exception, node.Node).TrimEnd('.')}. As soon as it can, {GoesOn}");
            return RequestFailure.ExitCodeOf(exception);
        }
    }

    private async Task FollowAsync(CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        var cluster = node.ForCluster(LookTimeout);
        var (silence, obstructed) = (Stopwatch.StartNew(), Stopwatch.StartNew());
        string? told = null;
        while (true)
        {
            string? obstacle;
            try
            {
                if ((await GetAsync(cluster, cancellation)).Move is not { } move)
                {
                    return;
                }

                silence.Restart();
                obstacle = move.Obstacle;
                progress.Show(() => SpreadText.BarOf(move));
            }
            catch (KevaException exception) when (exception.IsTransient && silence.Elapsed < MaxSilence)
            {
                obstacle = "no node reports the progress";
            }

            if (obstacle is null)
            {
                obstructed.Restart();
            }
            else if (obstacle != told && obstructed.Elapsed >= ShortestObstacle)
            {
                // An obstacle gets a line of its own, because it may be wider than the terminal, and a script's log needs it, too.
                progress.Clear();
                Terminal.Error($"waiting: {Terminal.OneLine(obstacle)}");
                told = obstacle;
                obstructed.Restart();
            }

            await Task.Delay(BetweenLooks, cancellation);
        }
    }
}
