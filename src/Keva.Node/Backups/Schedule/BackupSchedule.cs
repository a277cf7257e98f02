using Keva.Api;

namespace Keva.Node.Backups.Schedule;

/// <summary>A node's position among the members, which take turns so that they do not all back up at once.</summary>
internal readonly record struct BackupTurn(int Rank, int Members);

/// <summary>
/// Decides when a node writes a backup, and when it warns. Immutable. Each <c>now</c> is the monotonic time since the node's start. The
/// wall clock dates only the files that the node finds at its start, so a later jump changes no age.
/// </summary>
internal sealed record BackupSchedule(BackupSettings Settings)
{
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LateGrace = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ExtraDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MinExtraPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxExtraPause = TimeSpan.FromMinutes(10);

    /// <summary>Whether the schedule knows the backups from before the node's start.</summary>
    public bool HasListing { get; private init; }

    /// <summary>Whether the node's own folder has no backup yet. That backup is urgent: only later writes can be undone.</summary>
    public bool IsFirstDue => Settings.IsOwnFolder && LastComplete is null && !IsRetrying;

    private (BackupName Name, TimeSpan At)? LastComplete { get; init; }

    private TimeSpan? LastPartialAt { get; init; }

    private TimeSpan? ReadyAt { get; init; }

    private TimeSpan RetryAt { get; init; }

    private TimeSpan RetryDelay { get; init; }

    private TimeSpan ExtraAt { get; init; }

    private TimeSpan ExtraRetryAt { get; init; }

    private TimeSpan ExtraPause { get; init; } = MinExtraPause;

    private string? Problem { get; init; }

    private bool IsRetrying => RetryDelay > TimeSpan.Zero;

    private bool HasWritten { get; init; }

    private TimeSpan Interval => Settings.Interval;

    public bool IsListingDue(TimeSpan now) => !HasListing && now >= RetryAt;

    public bool IsBackupDue(BackupTurn turn, TimeSpan now) =>
        HasListing
        && now >= RetryAt
        && now >= ReadyAt + (Min(StartDelay, Interval / turn.Members) * (turn.Rank + 1))
        && (LastComplete is not { } last || now >= last.At + TimeUntilTurn(last.Name.Time, turn));

    /// <summary>Whether the node may write a backup out of turn, because its changes need one.</summary>
    public bool AllowsExtra(TimeSpan now) =>
        HasListing
        && now >= ReadyAt + (IsFirstDue ? TimeSpan.Zero : ExtraDelay)
        && now >= RetryAt && now >= ExtraRetryAt && now >= ExtraAt
        && (LastComplete is not { } last || now >= last.At + MinExtraPause);

    /// <summary>No chain could begin, so the node has left an extra backup out.</summary>
    public BackupSchedule OnExtraSkipped(TimeSpan now) => this with { ExtraRetryAt = now + ExtraDelay };

    /// <summary>Under overload, each chain ends soon. The pause after each extra backup then doubles, to limit the load.</summary>
    public BackupSchedule OnExtraEnded(TimeSpan begun, TimeSpan now)
    {
        var isRepeated = ExtraAt > TimeSpan.Zero && begun - ExtraAt < ExtraPause;
        var pause = isRepeated ? Min(2 * ExtraPause, MaxExtraPause) : MinExtraPause;
        return this with { ExtraAt = now + pause, ExtraPause = pause };
    }

    /// <summary>A group often serves again at the first retry. Otherwise, the other groups get one backup in each interval.</summary>
    public bool AcceptsPartial(TimeSpan now) => IsRetrying && (LastPartialAt is not { } last || now >= last + Interval);

    public bool IsLastComplete(BackupName name) => LastComplete?.Name == name;

    public BackupSchedule OnReady(TimeSpan now) => ReadyAt is null ? this with { ReadyAt = now } : this;

    /// <summary>Continues after the newest files, so that a node in a crash loop does not replace all its older backups.</summary>
    public BackupSchedule OnListed(IReadOnlyList<BackupName> files, TimeSpan now, DateTimeOffset wallClock)
    {
        return this with
        {
            HasListing = true,
            LastComplete = Newest(BackupName.Complete),
            LastPartialAt = Newest(BackupName.Partial)?.At,
            RetryDelay = TimeSpan.Zero,
            Problem = null,
        };

        // A file from far in the future may have any age, so it must not postpone the next backup.
        (BackupName Name, TimeSpan At)? Newest(string extension) =>
            files.Where(file => file.Extension == extension).MaxBy(file => file.Number) is { } name && name.Time - wallClock < Interval
                ? (name, Min(now, now - (wallClock - name.Time)))
                : null;
    }

    /// <param name="begun">When the backup began. Its age counts from then.</param>
    public BackupSchedule OnWritten(BackupName name, TimeSpan begun) => name.IsComplete
        ? this with { LastComplete = (name, begun), HasWritten = true, RetryDelay = TimeSpan.Zero, Problem = null }
        : this with { LastPartialAt = begun };

    /// <summary>All backups have given way to the node's data.</summary>
    public BackupSchedule OnDeleted() => this with { LastComplete = null, LastPartialAt = null };

    /// <param name="isTransient">Whether an election or a restart can cause the failure. The node then warns only if a retry fails.</param>
    public BackupSchedule OnFailed(string problem, bool isTransient, TimeSpan now)
    {
        var delay = Min(IsRetrying ? RetryDelay * 2 : MinRetryDelay, Min(Interval, MaxRetryDelay));
        return this with { RetryAt = now + delay, RetryDelay = delay, Problem = isTransient && !IsRetrying ? null : problem };
    }

    /// <summary>Only the wall clock dates a backup from before the start. With changes, a better backup follows at once.</summary>
    public SavedBackupModel? SavedAt(TimeSpan now) => LastComplete is { } last && (HasWritten || !Settings.Changes)
        ? new SavedBackupModel(last.Name.ToString(), (long)Math.Ceiling((now - last.At).TotalMilliseconds))
        : null;

    public BackupStatusModel StatusAt(TimeSpan now)
    {
        var age = now - LastComplete?.At;
        var isLate = (age ?? now) > (2 * Interval) + LateGrace;
        return new BackupStatusModel(
            Settings.Directory,
            (long)Interval.TotalSeconds,
            LastComplete?.Name.ToString(),
            (long?)age?.TotalSeconds,
            Problem ?? (isLate ? "no backup was completed for two intervals" : null));
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Skips a turn that is very near, because a backup that began a moment early has already taken that turn.</summary>
    private TimeSpan TimeUntilTurn(DateTimeOffset from, BackupTurn turn)
    {
        var offset = Interval.Ticks / turn.Members * turn.Rank;
        var wait = Interval - TimeSpan.FromTicks((from.UtcTicks - offset) % Interval.Ticks);
        return wait < Interval / 10 ? wait + Interval : wait;
    }
}
