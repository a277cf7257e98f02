using Keva.Api;
using Keva.Journal.Storage;
using Keva.Node.Base.Text;
using Keva.Node.Copies;
using Keva.Node.Gateway;
using Keva.Node.Platform.Telemetry.Measuring;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Placement.Backups.Scheduled;

/// <summary>What scheduled backups need from their node.</summary>
/// <param name="OpenAsync">Opens a snapshot of all Raft groups that serve.</param>
/// <param name="QueryJournalDisk">Measures the disk of the working directory. May block.</param>
/// <param name="LowDiskBytes">The setting <c>warnings.low-disk-bytes</c>.</param>
internal sealed record BackupPorts(
    Func<CancellationToken, Task<BackupOpening>> OpenAsync,
    BackupSlot Slot,
    Func<ClusterView> View,
    Func<DiskUsage?> QueryJournalDisk,
    long LowDiskBytes);

/// <summary>Writes the backups that a <see cref="BackupSchedule"/> asks for. A failure becomes a warning, and never ends a node.</summary>
internal sealed class BackupScheduler(BackupSettings settings, BackupPorts ports, TimeProvider clock, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly BackupDirectory directory = new(settings.Directory, clock);
    private readonly CancellationTokenSource stopping = new();
    private readonly long startedAt = clock.GetTimestamp();
    private volatile BackupSchedule schedule = new(settings);
    private Task running = Task.CompletedTask;

    public BackupStatusModel Status => schedule.StatusAt(Now);

    private TimeSpan Now => clock.GetElapsedTime(startedAt);

    public void Start() => running = Task.Run(RunAsync, CancellationToken.None);

    /// <summary>Abandons a backup in progress, and begins no other.</summary>
    public Task CancelAsync() => stopping.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await CancelAsync();
        await Task.WhenAny(running, Task.Delay(StopTimeout, clock, CancellationToken.None));
    }

    /// <summary>Does whatever is due. Calls must not overlap.</summary>
    public async Task TickAsync()
    {
        if (ports.View() is not { ClusterId: not null } view)
        {
            return;
        }

        using var giveWay = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        try
        {
            if (schedule.IsListingDue(Now))
            {
                var files = await directory.ListAsync(OwnerOf(view), giveWay.Token);
                schedule = schedule.OnListed(files, Now, clock.GetUtcNow());
            }

            schedule = view.IsReady ? schedule.OnReady(Now) : schedule;
            if (schedule.IsBackupDue(TurnOf(view), Now) && ports.Slot.TryBeginScheduled(giveWay))
            {
                await BackUpAsync(view, giveWay.Token);
            }
        }
        catch (Exception) when (giveWay.IsCancellationRequested)
        {
            // The backup stays due.
        }
        catch (Exception exception)
        {
            Fail(exception.Message, isTransient: exception is BackupException);
        }
        finally
        {
            ports.Slot.EndScheduled();
        }
    }

    private static string OwnerOf(ClusterView view) => $"{view.SelfName}-{view.ClusterId}";

    private static BackupTurn TurnOf(ClusterView view) => new(
        view.Members.Count(member => string.CompareOrdinal(member.Name, view.SelfName) < 0),
        view.Members.Count(member => member.Name != view.SelfName) + 1);

    private async Task RunAsync()
    {
        while (!stopping.IsCancellationRequested)
        {
            await TickAsync();
            await Task.Delay(TickInterval, clock, stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await directory.Idle;
    }

    private async Task BackUpAsync(ClusterView view, CancellationToken cancellation)
    {
        // Use the directory first: if it is missing or hangs, no group need write a checkpoint.
        var earlier = await directory.ListAsync(OwnerOf(view), cancellation);
        await directory.DeleteAsync(earlier.Where(file => file.Extension == BackupName.Unfinished), cancellation);

        var begun = Now;
        var name = new BackupName(OwnerOf(view), BackupRetention.NextNumber(earlier), clock.GetUtcNow(), BackupName.Complete);
        var opening = await ports.OpenAsync(cancellation);
        if (opening.Snapshot is not { } snapshot)
        {
            Fail(opening.Failure!.Message, isTransient: true);
            return;
        }

        string[] missing = [.. (opening.Groups ?? []).Where(group => group.IsMissing).Select(group => group.Prefix)];
        if (missing.Length == 0 || schedule.AcceptsPartial(begun))
        {
            name = missing.Length == 0 ? name : name with { Extension = BackupName.Partial };
            await WriteAsync(name, BackupRetention.Expired(earlier, settings.Keep), opening, view, cancellation);
            schedule = schedule.OnWritten(name, begun);

            // With keep = 1, a partial backup stays beside the complete one until the next attempt.
            await directory.DeleteAsync(BackupRetention.Expired([.. earlier, name], settings.Keep).Except([name]), stopping.Token);
        }
        else
        {
            snapshot.Dispose();
        }

        if (missing.Length > 0)
        {
            Fail($"{NameList.JoinSpaces(missing)} cannot be read", isTransient: true);
        }
    }

    /// <summary>Closes the snapshot before the check, because an open snapshot makes the checkpoint's write-ahead log grow.</summary>
    /// <param name="expired">The files to delete first. Otherwise a directory that is full would stay full.</param>
    private async Task WriteAsync(
        BackupName name, IReadOnlyList<BackupName> expired, BackupOpening opening, ClusterView view, CancellationToken cancellation)
    {
        var path = directory.PathOf(name);
        var description = opening.Describe(view, name.Time);
        var reserve = new JournalReserve(ports.LowDiskBytes);
        using var file = new UnfinishedBackup(
            directory, name, bytes => reserve.Refuse(bytes, ports.QueryJournalDisk(), DiskSpace.FreeBytesFor(path)), clock);
        using (var snapshot = opening.Snapshot!)
        {
            await directory.DeleteAsync(expired, cancellation);
            await BackupTransfer.RunAsync(
                snapshot, description, (bytes, timeLeft) => file.AppendAsync(bytes, timeLeft, cancellation), clock, cancellation);
        }

        await file.PublishAsync(cancellation);
        BackupLog.Written(logger, path, description.Revision);
    }

    private void Fail(string problem, bool isTransient) => schedule = schedule.OnFailed(problem.TrimEnd('.'), isTransient, Now);
}
