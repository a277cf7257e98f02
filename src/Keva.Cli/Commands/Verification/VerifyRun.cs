using Keva.Cli.Connection;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>The load that a run puts on the cluster.</summary>
/// <param name="Clients">How many clients there are.</param>
/// <param name="Rate">The maximum number of requests per second, for all clients together.</param>
/// <param name="Spaces">The spaces that get a share of the requests.</param>
internal sealed record VerifyLoad(int Clients, int Rate, SpaceSelection Spaces)
{
    public static VerifyLoad Default { get; } = new(Clients: 12, Rate: 200, new SpaceSelection([], IsAll: false));
}

/// <summary>
/// Runs clients against a cluster, on keys that only this run uses. Meanwhile, nodes may fail. At the end, reports which consistency
/// guarantees the cluster has met, and deletes the keys.
/// </summary>
internal sealed class VerifyRun
{
    /// <summary>The prefix that the keys of all runs share. In a space, it follows the space's prefix.</summary>
    public const string KeyPrefix = "keva-verify/";

    private const int ClientsPerKey = 4;

    // The checks of the order and of transfers each add at most a tenth to the load.
    private const int RequestsPerPair = 20;
    private const int RequestsPerTransferStep = 10 * TransferCheck.RequestsPerStep;

    /// <summary>
    /// After the clients have ended, failed nodes get this long to recover. The final reads that follow have a separate time limit of the
    /// same length.
    /// </summary>
    private static readonly TimeSpan FinalReadTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly VerifyLoad load;
    private readonly VerifyDisplay display;
    private readonly TimeProvider clock;
    private readonly string prefix;
    private readonly Func<Requester> connect;
    private readonly Requester asksOnce;
    private readonly NodeBalancer nodes;
    private readonly MemberPoller members;
    private readonly VerifyTally tally = new();
    private readonly KeyVerifier verifier;
    private long lastValue;

    /// <param name="connection">The connection to the cluster.</param>
    /// <param name="load">The load.</param>
    /// <param name="run">The name of this run. No other run may use it at the same time.</param>
    /// <param name="display">Shows what happens.</param>
    /// <param name="clock">The clock.</param>
    public VerifyRun(NodeConnection connection, VerifyLoad load, string run, VerifyDisplay display, TimeProvider clock)
    {
        this.load = load;
        this.display = display;
        this.clock = clock;
        prefix = $"{KeyPrefix}{run}/";
        connect = () => connection.ForCluster(RequestTimeout);
        asksOnce = connection.ForCluster(RequestTimeout, asksOnce: true);
        nodes = new NodeBalancer(load.Clients, clock) { Changed = display.Print };
        members = new MemberPoller(connection, nodes, clock);
        verifier = new KeyVerifier(nodes, new KevaClient(connect()), tally, clock) { OnFinding = display.Print };
    }

    /// <summary>Runs until cancelled, or until the time limit is reached.</summary>
    /// <param name="duration">How long the clients run; null for no limit.</param>
    /// <param name="stop">Stops the clients. The method still returns a report.</param>
    /// <exception cref="KevaException">The cluster does not answer, or refuses the keys, before the clients have begun.</exception>
    public async Task<VerifyReport> RunAsync(TimeSpan? duration, CancellationToken stop)
    {
        await members.FindAsync(stop);
        var scope = await RunScope.FindAsync(connect, prefix, load.Spaces, stop);
        tally.Begin(scope.Groups);
        display.PrintStart(members.Cluster, nodes.Nodes, load, scope);

        var began = clock.GetTimestamp();
        var watching = new KevaClient(connect());
        WatchCheck[] checks = [.. scope.Groups.Select(group => new WatchCheck(watching, group.Prefix, clock))];
        var order = scope.IsSpread || scope.Groups.Count > 1 ? new OrderCheck(scope.Groups, clock) : null;
        var transfers = new TransferCheck(new KevaClient(connect()), scope.Groups, clock);
        using (var end = CancellationTokenSource.CreateLinkedTokenSource(stop))
        {
            if (duration is { } time)
            {
                end.CancelAfter(time);
            }

            await WorkAsync(scope.Groups, checks, order, transfers, end);
        }

        var lasted = clock.GetElapsedTime(began);
        var failures = nodes.Close();

        // A second Ctrl-C skips the remaining final reads.
        using var signals = new StopSignals(CancellationToken.None);
        display.PrintEnd();
        var unread = await FinishAsync(scope.Groups[0], signals.Token);
        var leftover = await Task.WhenAll(scope.Groups.Select(group => DeleteAsync(group.Prefix, scope.IsSpread, signals.Token)));
        var evidence = tally.Evidence with
        {
            Skipped = scope.Skipped,
            UnreadMembers = unread,
            OrderedWrites = order?.OrderedWrites,
            OrderContradiction = order?.Contradiction,
            Transfers = transfers.Transfers,
            TransferContradiction = transfers.Contradiction,
            MatchingLists = checks.Sum(check => check.MatchingLists),
            WatchContradictions = [.. checks.Select(check => check.Contradiction).OfType<string>()],
        };
        var unwatched =
            checks.Select(check => check.Refusal).OfType<string>().Take(1).Select(reason => $"A watch was not verified: {reason}");
        string[] refused = transfers.Refusal is { } refusal ? [$"Transfers were not verified: {refusal}"] : [];
        string[] notes = [.. LimitsOf(scope), .. unwatched, .. refused, .. leftover.OfType<string>()];
        return new VerifyReport(tally, evidence, failures, lasted, notes, display.Time);
    }

    /// <summary>Notes about the parts of the cluster that the run could not reach.</summary>
    private IEnumerable<string> LimitsOf(RunScope scope)
    {
        foreach (var node in nodes.Nodes.Where(node => !node.HasServed && !node.HasLastRead))
        {
            yield return $"{node.Name} was not verified: it has never answered at {node.Url}";
        }

        foreach (var name in members.NotReady)
        {
            yield return $"{name} was not verified: it has never become ready";
        }

        if (members.Cluster is null)
        {
            yield return "Only the nodes in --address were verified. "
                + "To find the other nodes, the token needs the right 'observe' or 'operate'.";
        }

        if (scope.IsSpread)
        {
            yield return "Test keys were spread over the parts. Writes to one part may have hidden a pause of another part.";
        }

        if (scope.Groups[0].Space is { } space)
        {
            yield return $"No key outside the spaces was verified, because {space} is a space.";
        }
    }

    private async Task WorkAsync(
        IReadOnlyList<VerifiedGroup> groups, WatchCheck[] checks, OrderCheck? order, TransferCheck transfers, CancellationTokenSource end)
    {
        var stop = end.Token;
        var keysAtOnce = Math.Max(1, load.Clients / ClientsPerKey / groups.Count);
        KeyPool[] pools = [.. groups.Select(group => new KeyPool(group, keysAtOnce))];
        var interval = TimeSpan.FromSeconds((double)load.Clients / load.Rate);
        var clients = Enumerable.Range(1, load.Clients)
            .Select(number => new VerifyClient(number, interval, pools, nodes, verifier, tally, clock)
                .RunAsync(() => Interlocked.Increment(ref lastValue), stop));
        var pairs = order?.RunAsync(asksOnce, nodes, interval / load.Clients * RequestsPerPair, stop) ?? Task.CompletedTask;
        var steps = transfers.RunAsync(interval / load.Clients * RequestsPerTransferStep, stop);
        Task[] all = [.. clients, pairs, steps, members.RunAsync(stop), verifier.RunAsync(stop), display.PrintProgressAsync(tally, stop)];
        await Task.WhenAll(all.Concat(checks.Select(check => check.RunAsync(stop))).Select(CancelOnFailureAsync));
        foreach (var key in pools.SelectMany(keys => keys.TakeRemaining()))
        {
            verifier.Add(key);
        }

        // If this program has a bug, end the run at once, so that the user does not have to wait for the end to see the error.
        async Task CancelOnFailureAsync(Task task)
        {
            try
            {
                await task;
            }
            catch
            {
                await end.CancelAsync();
                throw;
            }
        }
    }

    /// <summary>Reads all keys for the last time, through all members. Failed members get some time to recover.</summary>
    /// <returns>The names of the members that answered earlier requests but none of these final reads.</returns>
    private async Task<string[]> FinishAsync(VerifiedGroup first, CancellationToken hurry)
    {
        var expected = nodes.Nodes;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(hurry);
        var watch = members.RunAsync(end.Token);

        using var wait = CancellationTokenSource.CreateLinkedTokenSource(hurry);
        wait.CancelAfter(FinalReadTimeout);
        var answers = await Task.WhenAll(expected.Select(node => AwaitAnswerAsync(node, first.ProbeKey, wait.Token)));

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(hurry);
        deadline.CancelAfter(FinalReadTimeout);
        await verifier.FinishAsync([.. expected.Where((_, number) => answers[number])], deadline.Token);

        await end.CancelAsync();
        await watch;

        // Leave out members that were removed from the cluster meanwhile, because they are not expected to answer.
        return [.. expected.Intersect(nodes.Nodes).Where(node => node.HasServed && !node.HasLastRead).Select(node => node.Name)];
    }

    /// <summary>Waits until the member answers a read. A member that has never answered is asked only once.</summary>
    /// <returns>Whether the member answers.</returns>
    private async Task<bool> AwaitAnswerAsync(VerifiedNode member, string key, CancellationToken hurry)
    {
        while (!hurry.IsCancellationRequested && nodes.Nodes.Contains(member))
        {
            var read = new Operation
            {
                Client = KeyVerifier.LastReader,
                Key = key,
                Kind = OperationKind.Read,
                Invoked = clock.GetTimestamp(),
            };
            if ((await member.AskAsync(read)).Failure is null)
            {
                return true;
            }

            if (!member.HasServed)
            {
                return false;
            }

            await Task.Delay(RetryInterval, clock, hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    /// <summary>Deletes the run's keys in one Raft group.</summary>
    /// <returns>A note that says why keys remain; null if all keys were deleted.</returns>
    private async Task<string?> DeleteAsync(string keys, bool isSpread, CancellationToken hurry)
    {
        try
        {
            await RunScope.DeleteAsync(connect(), keys, hurry);
            return null;
        }
        catch (Exception exception) when (exception is KevaException or OperationCanceledException)
        {
            var reason = exception is KevaException failure ? RequestFailure.ReasonOf(failure) : "the run was stopped";
            return $"The keys that begin with {keys} are not deleted: {reason}. "
                + $"'keva kv delete --prefix {keys}{(isSpread ? " --no-atomic" : "")}' deletes them.";
        }
    }
}
