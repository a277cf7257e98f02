using System.Collections.Concurrent;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Schedule;
using Keva.Node.Base;
using Keva.Node.Gateway;
using Keva.Node.Group.Feeds;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Backups.Changes;

/// <summary>
/// Writes every change of the cluster into the backup directory, beside the <see cref="BackupScheduler"/>'s backups. Any failure ends the
/// <see cref="Chain"/>, and the next backup begins a new one. One loop does all the work; other threads only leave it requests.
/// </summary>
internal sealed class ChangeArchiver(BackupSettings settings, BackupPorts ports, ChangeSource source, TimeProvider clock, ILogger logger)
{
    // An election or a restart delays the changes by less than this.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    private readonly BackupDirectory directory = ports.OpenDirectory();
    private readonly Alarm alarm = new(clock);
    private readonly ConcurrentQueue<Func<Task>> requests = new();
    private readonly long startedAt = clock.GetTimestamp();
    private ChangeFolder? folder;
    private Chain? chain;
    private DateTimeOffset? chainBegin;
    private TimeSpan keepFeedsAt;
    private TimeSpan listAt;
    private volatile Report report = new();
    private volatile bool isStopping;

    /// <summary>Whether a backup is needed before its turn: to begin a chain, or to make room for changes.</summary>
    public bool WantsBackup => report.WantsBackup;

    public ChangeStatusModel Status
    {
        get
        {
            var last = report;
            var delay = Now - last.HealthyAt > MaxDelay ? last.Delay ?? "the directory or a Raft group is slow" : null;
            var age = (long?)(Now - last.SavedAt)?.TotalSeconds;
            return new ChangeStatusModel(age, SecondsSince(last.Oldest), last.Failure ?? delay, SecondsSince(last.UnbrokenSince));
        }
    }

    /// <summary>Null if no chain has worked since the node's start.</summary>
    public SavedChangesModel? Saved => report is { Saved: { } saved, SavedAt: { } at }
        ? saved with { AgeMs = (long)Math.Ceiling((Now - at).TotalMilliseconds) }
        : null;

    private TimeSpan Now => clock.GetElapsedTime(startedAt);

    public async Task RunAsync()
    {
        source.Feeds.Filling += alarm.Ring;
        while (!isStopping)
        {
            var pause = Chain.Interval;
            await GuardAsync(async () => pause = await StepAsync());
            await alarm.WaitAsync(requests.IsEmpty && !isStopping ? pause : TimeSpan.Zero);
        }

        await GuardAsync(() => chain?.CloseAsync() ?? Task.CompletedTask);
    }

    /// <summary>Lets <see cref="RunAsync"/> save the last changes, and end.</summary>
    public void Stop()
    {
        isStopping = true;
        alarm.Ring();
    }

    /// <summary>Call this before the backup opens its snapshot. Returns null if no chain can continue the backup.</summary>
    public async Task<ChainLink?> BeginBackupAsync(long number)
    {
        var answer = new TaskCompletionSource<ChainLink?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Request(async () =>
        {
            ChainLink? link = null;
            await GuardAsync(async () => link = await LinkAsync(number));
            answer.SetResult(link);
        });
        return await answer.Task;
    }

    /// <param name="written">The number of the backup; null unless it is complete.</param>
    public void EndBackup(ChainLink link, long? written) => Request(async () =>
    {
        listAt = TimeSpan.Zero;
        if (chain is not { FirstBackup: null } begun || ChainLink.IdOf(begun.Writer.Name.Chain) != link.Id)
        {
            return;
        }

        begun.FirstBackup = written;
        if (written is null)
        {
            chain = null;
            begun.Writer.Abandon();
            report = report with { Delay = "the backup that begins them has failed" };
            await folder!.DeleteChainAsync(begun.Writer.Name.Chain);
        }
    });

    /// <summary>Older files are gone, so a restore cannot go back as far as before.</summary>
    public void OnFilesDeleted() => Request(() =>
    {
        listAt = TimeSpan.Zero;
        return Task.CompletedTask;
    });

    /// <summary>Closes the open file, which frees its space if it was deleted. The next backup begins a new chain.</summary>
    public void EndChain(string reason) => Request(() =>
    {
        listAt = TimeSpan.Zero;
        return Task.FromException(new IOException(reason));
    });

    private void Request(Func<Task> request)
    {
        requests.Enqueue(request);
        alarm.Ring();
    }

    private async Task<TimeSpan> StepAsync()
    {
        if (ports.View() is not { ClusterId: not null } view)
        {
            return Chain.Interval;
        }

        folder ??= OpenFolder(view);
        if (view.IsReady && Now >= keepFeedsAt)
        {
            keepFeedsAt = Now + ChangeFeeds.KeepAliveInterval;
            source.KeepFeeds();
            report = report with { HealthyAt = report.HealthyAt ?? Now };
        }

        while (requests.TryDequeue(out var request))
        {
            await request();
        }

        if (Now >= listAt)
        {
            // After a failure, the next attempt comes in a while. After a success, only a backup or the end of a chain asks for one.
            listAt = Now + MaxDelay;
            await folder.RefreshAsync(open: chain?.Writer.Name);
            listAt = TimeSpan.MaxValue;
            NoteReach();
        }

        var pause = chain is null ? Chain.Interval : await chain.StepAsync();
        Publish();
        return pause;
    }

    private void Publish()
    {
        var next = report with { WantsBackup = chain is null || folder!.WantsBackup, Delay = chain is null ? report.Delay : chain.Delay };
        if (chain is { CurrentAt: { } current })
        {
            var writer = chain.Writer;
            var saved = new SavedChangesModel(ChainLink.IdOf(writer.Name.Chain), writer.SavedFile, writer.SavedRevision, AgeMs: 0);
            next = next with { HealthyAt = current };
            next = chain.FirstBackup is null ? next : next with { SavedAt = current, Saved = saved, Failure = null };
        }

        var gapEnd = clock.GetUtcNow() - chain?.Writer.Moments.SinceGap;
        report = next with { UnbrokenSince = chain?.FirstBackup is null ? null : gapEnd > chainBegin ? gapEnd : chainBegin };
    }

    private void NoteReach()
    {
        chainBegin = chain?.FirstBackup is { } first ? folder!.FindOldestFrom(first) : null;
        report = report with { Oldest = folder!.FindOldest(chain?.FirstBackup) };
    }

    private long? SecondsSince(DateTimeOffset? time) =>
        time is { } then ? (long)Math.Max(0, (clock.GetUtcNow() - then).TotalSeconds) : null;

    private ChangeFolder OpenFolder(ClusterView view) => new(
        directory,
        BackupName.OwnerOf(view),
        settings.ChangesMaxBytes,
        () => new JournalReserve(ports.LowDiskBytes).FindRoom(ports.QueryJournalDisk(), directory.Disk.FindFreeBytes()))
    {
        Budget = settings.IsOwnFolder ? new BudgetKeeper(directory.Disk, ports, settings.Keep) : null,
    };

    private async Task<ChainLink> LinkAsync(long backup)
    {
        chain ??= await BeginChainAsync(backup);
        await chain.Writer.BeginBackupAsync(backup);
        await folder!.RefreshAsync(open: null);
        return new ChainLink(ChainLink.IdOf(chain.Writer.Name.Chain), chain.Writer.Name.Number, settings.ChangesWithout);
    }

    private async Task<Chain> BeginChainAsync(long backup)
    {
        var first = new ChangeFileName(folder!.Owner, backup, ports.NewChainId(), Number: 1, IsFinished: false);
        var writer = new ChainWriter(directory, first, MakeRoomAsync, clock);
        var collector = new ChangeCollector(source, writer, new LeftOutPrefixes(settings.ChangesWithout), () => Now);
        writer.Moments.Revision = await collector.BeginAsync();
        return new Chain(source, collector, writer, alarm, () => Now);
    }

    private async Task<long> MakeRoomAsync(long bytes)
    {
        var room = await folder!.MakeRoomAsync(bytes);
        NoteReach();
        return room;
    }

    /// <summary>A failure ends the chain and becomes a warning. It never ends the node.</summary>
    private async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception exception)
        {
            var problem = exception.Message.TrimEnd('.');
            var hasFailed = chain is not null || report.Failure is not null;
            report = report with { Delay = problem, Failure = hasFailed ? problem : null, WantsBackup = true };
            if (chain is not null)
            {
                BackupLog.ChainEnded(logger, chain.Writer.Moments.Revision, problem);
                chain.Writer.Abandon();
                (chain, listAt) = (null, TimeSpan.Zero);
            }
        }
    }

    /// <summary>What other threads may know.</summary>
    private sealed record Report
    {
        public bool WantsBackup { get; init; }

        /// <summary>A restore has every write that was answered before this time.</summary>
        public TimeSpan? SavedAt { get; init; }

        /// <summary>Like <see cref="SavedAt"/>, but it also advances during a chain's first backup. Null until the node is ready.</summary>
        public TimeSpan? HealthyAt { get; init; }

        /// <summary>The files that a restore to <see cref="SavedAt"/> needs.</summary>
        public SavedChangesModel? Saved { get; init; }

        public DateTimeOffset? Oldest { get; init; }

        public DateTimeOffset? UnbrokenSince { get; init; }

        /// <summary>Why the last chain has ended; null once another chain works.</summary>
        public string? Failure { get; init; }

        /// <summary>Why the changes are late. It becomes a warning only if it lasts.</summary>
        public string? Delay { get; init; }
    }
}
