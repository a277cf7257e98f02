using System.Diagnostics;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Operations;
using Keva.Client.Requests;
using Keva.Node.Base;

namespace Keva.Cli.Commands.Spaces;

/// <summary>The requests about spaces that only operators send.</summary>
internal sealed class SpaceClient(NodeConnection node)
{
    // If the cluster has ordered no move for this long, it has no node for a missing replica.
    private static readonly TimeSpan MoveIdleTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The time in which a group with a majority has normally elected a leader.</summary>
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The extra time that a node gets to found a Raft group.</summary>
    private static readonly TimeSpan FoundingTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How long a repair waits for new replicas. The cluster goes on adding them afterwards.</summary>
    private static readonly TimeSpan ReplicasTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Says on the standard error which replicas do not serve, if any.</summary>
    public static void WarnOfProblems(KevaSpace space)
    {
        if (space is { IsEnding: false, Health.Problems: [_, ..] problems })
        {
            Terminal.Error(Terminal.OneLine($"warning: {space.Prefix}: {string.Join("; ", problems)}"));
        }
    }

    /// <summary>Call this after a change. Waits until the replicas on all healthy nodes have caught up, and warns of the others.</summary>
    /// <param name="isChanged">Whether the change concerns the space or part with this name.</param>
    public async Task AwaitCatchUpAsync(Func<string, bool> isChanged, CancellationToken cancellation)
    {
        try
        {
            var request = new NodeRequest("spaces", HttpMethod.Get, "/v1/spaces?caught-up=true") { Wait = FoundingTimeout };
            var answer = await node.ForCluster(ElectionTimeout).AskAsync(request, cancellation);
            var spaces = KevaJson.Read(answer.Body.Span, ApiJson.Default.SpacesModel).ToPublic();
            foreach (var space in spaces.Where(space => isChanged(space.Prefix)))
            {
                WarnOfProblems(space);
            }
        }
        catch (Exception exception) when (exception is KevaException or OperationCanceledException)
        {
            // The change itself is made, so the command must not fail.
            Terminal.Error($"warning: some replicas may not serve yet: {exception.Message}");
        }
    }

    /// <summary>Creates a space. With <paramref name="movesKeys"/>, the node answers as soon as the keys have begun to move.</summary>
    public async Task<KevaSpace> CreateAsync(string prefix, bool movesKeys, int? replicas, bool force, CancellationToken cancellation)
    {
        string?[] parameters =
        [
            movesKeys ? "move-keys=true" : null,
            replicas is null ? null : string.Create(CultureInfo.InvariantCulture, $"replicas={replicas}"),
            force ? "force=true" : null,
        ];
        var path = $"{PathOf(prefix)}?{string.Join('&', parameters.OfType<string>())}".TrimEnd('?');
        var answer =
            await node.Requester.AskAsync(new NodeRequest("space.create", HttpMethod.Put, path) { Wait = FoundingTimeout }, cancellation);
        return KevaJson.Read(answer.Body.Span, ApiJson.Default.SpaceModel).ToPublic();
    }

    public async Task<KevaSpace> CancelMoveAsync(string prefix, CancellationToken cancellation)
    {
        var body = KevaJson.Write(new SpaceChangeRequest(CancelMove: true), ApiJson.Default.SpaceChangeRequest);
        return (await node.PostAsync(PathOf(prefix), body, ApiJson.Default.SpaceModel, cancellation)).ToPublic();
    }

    /// <summary>The prefixes of the spaces that take no writes. Spaces that are not lost get time to finish an election first.</summary>
    public async Task<string[]> FindStoppedAsync(CancellationToken cancellation)
    {
        var spaces = await Polling.UntilAsync(
            () => node.Keys.Operations.GetSpacesAsync(cancellation),
            all => all.Where(IsStopped).All(space => space.IsLost),
            ElectionTimeout,
            TimeProvider.System,
            cancellation);
        return [.. spaces.Where(IsStopped).Select(space => space.Prefix)];

        static bool IsStopped(KevaSpace space) => !space.IsEnding && (space.IsLost || space.Health.HasQuorum != true);
    }

    /// <summary>Finds the surviving replicas of a space. If the removed nodes are stopped, also begins to rebuild the space.</summary>
    public Task<RebuildModel> RebuildAsync(string prefix, bool nodesAreStopped, bool mayBeEmpty, CancellationToken cancellation)
    {
        var request = new SpaceChangeRequest(Rebuild: new RebuildRequest(nodesAreStopped, mayBeEmpty));
        var body = KevaJson.Write(request, ApiJson.Default.SpaceChangeRequest);
        return node.PostAsync(PathOf(prefix), body, ApiJson.Default.RebuildModel, cancellation);
    }

    /// <summary>
    /// Waits until a space that is being rebuilt or restored serves, and has all replicas that it can get. Returns null if somebody deletes
    /// the space.
    /// </summary>
    public async Task<KevaSpace?> AwaitServiceAsync(string prefix, CancellationToken cancellation)
    {
        var sinceLastMove = Stopwatch.StartNew();
        var serving = await AwaitAsync(prefix, IsDone, "waiting for", cancellation);
        await AwaitCatchUpAsync(name => name == prefix, cancellation);
        return serving;

        // A space has a quorum before it has a leader. It reports its size only when it has both.
        bool IsDone(KevaSpace space) =>
            HaveSettled([space], isMoving: space is not { IsRestoring: false, Keys: not null, MovingTo: null }, sinceLastMove);
    }

    /// <summary>Waits until all spaces and parts have the replicas that they can get, and warns of the others.</summary>
    public async Task AwaitAllReplicasAsync(CancellationToken cancellation)
    {
        var sinceLastMove = Stopwatch.StartNew();
        await using var cluster = new KevaClient(node.ForCluster(ElectionTimeout));
        try
        {
            var areDone = await Progress.ShowAsync("waiting for new replicas", () => Polling.UntilAsync(
                async () => AreDone(await cluster.Operations.GetSpacesAsync(cancellation)),
                done => done,
                ReplicasTimeout,
                TimeProvider.System,
                cancellation));
            if (!areDone)
            {
                Terminal.Error("warning: some replicas are still being copied; keva space list shows them");
            }

            await AwaitCatchUpAsync(_ => true, cancellation);
        }
        catch (KevaException exception)
        {
            // The repair itself is done, so the command must not fail.
            Terminal.Error($"warning: some replicas may not serve yet: {exception.Message}");
        }

        // A group reports its size only while it has a leader. Without one, its move cannot end.
        bool AreDone(IReadOnlyList<KevaSpace> spaces) =>
            HaveSettled(spaces, isMoving: spaces.Any(space => space is { MovingTo: not null, Keys: not null }), sinceLastMove);
    }

    /// <summary>Waits until the space meets a condition. Returns null if somebody deletes the space.</summary>
    public async Task<KevaSpace?> AwaitAsync(string prefix, Func<KevaSpace, bool> isDone, string activity, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        return await Polling.UntilAsync(
            () => node.Keys.Operations.GetSpaceAsync(prefix, cancellation), IsFinal, TimeSpan.MaxValue, TimeProvider.System, cancellation);

        bool IsFinal(KevaSpace? space)
        {
            if (space is null || isDone(space))
            {
                return true;
            }

            progress.Print(() => $"{activity} {Terminal.OneLine(prefix)}: {space.Health.Sentence}");
            return false;
        }
    }

    private static bool HaveSettled(IReadOnlyList<KevaSpace> spaces, bool isMoving, Stopwatch sinceLastMove)
    {
        if (isMoving)
        {
            sinceLastMove.Restart();
            return false;
        }

        return spaces.All(space => space.Health.Problems.Count == 0) || sinceLastMove.Elapsed > MoveIdleTimeout;
    }

    private static string PathOf(string prefix) => $"/v1/spaces/{RequestText.Escape(prefix)}";
}
