using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Client;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Following;

/// <summary>Runs a follower's loops: one for each address, and one each for the members, the upload, the reports and the display.</summary>
internal sealed class FollowerRun : IDisposable
{
    private const int MaxProblemLength = 150;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DisplayPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan UploadPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReportPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DiscoveryPause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan LeastMaxAge = TimeSpan.FromMinutes(2);

    private readonly NodeConnection connection;
    private readonly FollowSettings settings;
    private readonly FollowerLog log = new();
    private readonly BackupFollower follower;
    private readonly Upload? upload;

    // Each address, with the reason why its last step has failed.
    private readonly ConcurrentDictionary<RemoteBackupFiles, string?> nodes = [];
    private string? clusterId;
    private volatile string? lastingProblem;

    public FollowerRun(NodeConnection connection, FollowSettings settings)
    {
        this.connection = connection;
        this.settings = settings;
        follower = new BackupFollower(new BackupDisk(settings.Directory), settings.Limits, TimeProvider.System, log.Say);
        upload = settings.UploadCommand is { } command ? new Upload(command, settings.Directory, follower) : null;
    }

    private TimeSpan MaxAge => settings.MaxAge ?? DefaultMaxAge;

    private TimeSpan DefaultMaxAge => follower.UsualAge > LeastMaxAge ? follower.UsualAge.Value : LeastMaxAge;

    private string? SlowUpload => upload?.RunningFor > MaxAge ? $"the upload command has run for more than {Describe(MaxAge)}" : null;

    private string State => follower.Safe is { } safe
        ? FormattableString.Invariant($"the copy reaches revision {safe.Revision}, and is {Describe(AgeOf(safe)!.Value)} old")
        : "waiting for a complete backup";

    /// <exception cref="IOException">No node gives its files. The addresses or the token may be wrong.</exception>
    public async Task MeetAsync(CancellationToken stop)
    {
        await Task.WhenAll(UpdateNodes().Select(node => TryAsync(node, () => follower.MeetAsync(node, stop))));
        if (follower.ClusterId is null)
        {
            throw new IOException("no node gives its backups, so nothing was copied");
        }
    }

    /// <exception cref="IOException">There is no restorable copy, or it is too old, or its upload has failed.</exception>
    public async Task CopyOnceAsync(CancellationToken stop)
    {
        lastingProblem = await CatchAsync(() => CopyAndUploadAsync(stop));
        var refusal = settings.MaxAge is null ? null : await TryReportAsync(stop);
        if (lastingProblem is not null || refusal is not null)
        {
            throw new IOException(lastingProblem ?? $"the copy is made, but the cluster has not taken its report: {refusal}");
        }
    }

    /// <summary>Ends only with an exception.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        List<Task> loops = [.. nodes.Keys.Select(CopyAsync), UploadAsync(end.Token), ReportAsync(end.Token)];
        try
        {
            while (true)
            {
                // Only the loop of a former member ends without an exception.
                var pause = ShowWhileAsync(Task.Delay(DiscoveryPause, end.Token), end.Token);
                var ended = await Task.WhenAny([pause, .. loops]);
                await ended;
                await pause;
                loops.RemoveAll(loop => loop.IsCompletedSuccessfully);
                await DiscoverAsync(end.Token);
                loops.AddRange(UpdateNodes().Select(CopyAsync));
            }
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task CopyAsync(RemoteBackupFiles node) => Task.Run(async () =>
        {
            while (nodes.ContainsKey(node))
            {
                var pause = await StepAsync(node, end.Token);
                await Task.Delay(pause, end.Token);
            }

            follower.Forget(node);
        });
    }

    public void Dispose()
    {
        upload?.Dispose();
        follower.Dispose();
        log.Dispose();
    }

    private static TimeSpan? AgeOf(SafePoint? safe) => safe is null ? null : Stopwatch.GetElapsedTime(safe.Timestamp);

    private static string Describe(TimeSpan age) => AgeText.Format((long)age.TotalSeconds);

    private static async Task<string?> CatchAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message.TrimEnd('.');
        }
    }

    private async Task CopyAndUploadAsync(CancellationToken stop)
    {
        await ShowWhileAsync(CopyAllAsync(), stop);
        var hasFreshCopy = AgeOf(follower.Safe) <= MaxAge;
        if (!hasFreshCopy)
        {
            // If the chosen nodes have failed, the others stand in after a while.
            await Task.Delay(BackupFollower.MaxSilence, stop);
            await ShowWhileAsync(CopyAllAsync(), stop);
        }

        var safe = follower.Safe ?? throw new IOException("no node has given a complete backup, so the copy may not be restorable");
        log.Say(State);
        if (upload is not null)
        {
            await upload.RunAsync(stop);
        }

        if (AgeOf(safe) > settings.MaxAge)
        {
            throw new IOException("the copy is older than --max-age allows");
        }

        Task CopyAllAsync() => Task.WhenAll(nodes.Keys.Select(node => Task.Run(async () =>
        {
            while (await StepAsync(node, stop) == TimeSpan.Zero)
            {
                stop.ThrowIfCancellationRequested();
            }
        })));
    }

    /// <summary>Returns the new addresses. A discovered address serves only the cluster that has advertised it.</summary>
    private RemoteBackupFiles[] UpdateNodes()
    {
        var urls = connection.Urls.ToHashSet();
        foreach (var node in nodes.Keys.Where(node => !urls.Contains(node.Url) || clusterId != connection.ClusterId))
        {
            nodes.TryRemove(node, out _);
        }

        clusterId = connection.ClusterId;
        var added = urls.Except(nodes.Keys.Select(node => node.Url)).Select(url => new RemoteBackupFiles(connection, url)).ToArray();
        foreach (var node in added)
        {
            nodes[node] = null;
        }

        return added;
    }

    private async Task DiscoverAsync(CancellationToken stop)
    {
        try
        {
            await connection.CheckAsync(stop);
        }
        catch (KevaException)
        {
            // The loops of the addresses say why.
        }
    }

    private async Task ShowWhileAsync(Task work, CancellationToken stop)
    {
        while (true)
        {
            var ended = await Task.WhenAny(work, Task.Delay(DisplayPause, stop));
            if (ended == work || stop.IsCancellationRequested)
            {
                break;
            }

            log.Show(State, follower.Progress);
        }

        await work;
    }

    /// <summary>Returns how long to pause.</summary>
    private async Task<TimeSpan> StepAsync(RemoteBackupFiles node, CancellationToken stop)
    {
        var pause = RetryPause;
        await TryAsync(node, async () => pause = await follower.StepAsync(node, stop));
        return pause;
    }

    private async Task TryAsync(RemoteBackupFiles node, Func<Task> step)
    {
        var problem = await CatchAsync(step);
        log.Note(node.Url.Authority, problem);
        nodes.TryUpdate(node, problem, nodes.GetValueOrDefault(node));
    }

    private async Task UploadAsync(CancellationToken stop)
    {
        var hasFailed = false;
        while (true)
        {
            var problem = upload is null ? null : await CatchAsync(() => upload.RunAsync(stop));

            // One failure may be chance, and raises no alert.
            lastingProblem = hasFailed ? problem : null;
            hasFailed = problem is not null;
            log.Note("the upload", problem);

            var awaitsFirstUpload = upload?.Safe is null && !hasFailed;
            await Task.Delay(awaitsFirstUpload ? RetryPause : UploadPause, stop);
        }
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        await Task.Delay(RetryPause, stop);
        while (true)
        {
            log.Note("the upload's speed", SlowUpload);
            log.Note("the report to the cluster", await TryReportAsync(stop));
            await Task.Delay(ReportPause, stop);
        }
    }

    /// <summary>Returns why no node has taken the report.</summary>
    private async Task<string?> TryReportAsync(CancellationToken stop)
    {
        string? refusal = null;
        foreach (var node in nodes.ToArray().OrderBy(node => node.Value is not null).Select(node => node.Key))
        {
            var problem = await CatchAsync(() => node.ReportAsync(settings.Name, CreateReport(), stop));
            if (problem is null)
            {
                return null;
            }

            refusal ??= problem;
        }

        return refusal;
    }

    private FollowerReportModel CreateReport()
    {
        var cluster = follower.ClusterId!;
        var safe = upload is null ? follower.Safe : upload.Safe;
        var age = safe?.ClusterId == cluster ? AgeOf(safe) : null;
        var failure = AgeOf(follower.Safe) > MaxAge ? nodes.Values.Max(StringComparer.Ordinal) : null;
        var problem = lastingProblem ?? SlowUpload ?? failure;
        if (problem is not null)
        {
            problem = TextTruncation.Truncate(PrintableText.Sanitize(problem), MaxProblemLength).ToString();
        }

        // The report leaves out a very high age. The nodes know that age from earlier reports.
        long? ageMs = null;
        if (age is { TotalMilliseconds: <= int.MaxValue })
        {
            ageMs = (long)age.Value.TotalMilliseconds;
        }

        return new FollowerReportModel(cluster, ageMs, (long)MaxAge.TotalSeconds, problem);
    }
}
