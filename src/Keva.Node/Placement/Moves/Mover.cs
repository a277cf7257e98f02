using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Moves;

/// <summary>
/// Moves keys to their wanted homes, one slice at a time, while this node leads group 0. The mover keeps nothing that must survive it:
/// the leader of group 0 reopens a slice that is not its own, and every step is refused once the layout's number has changed.
/// </summary>
/// <param name="pageBytes">The size of the records in one command. A slice has about four such pages.</param>
/// <param name="isHealthy">Whether a group is known to take writes.</param>
internal sealed class Mover(MoverRequests requests, int pageBytes, Func<Space, bool> isHealthy)
{
    private const int KeysPerSlice = 1000;
    private const int PagesPerSlice = 4;
    /// <summary>How the only obstacle begins that names a key.</summary>
    public const string NamesKey = "The key '";

    private const int MaxObstacleCharacters = 400;

    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(32);
    private static readonly TimeSpan MaxCooldown = TimeSpan.FromSeconds(5);

    // Keys may be closed while the mover waits to change the layout again, so this wait is short.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    // New parts need a moment for their first election. That is no obstacle yet.
    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(10);

    private Dictionary<uint, TimeSpan> emptySince = [];
    private TimeSpan now;
    private TimeSpan cooldownUntil;
    private TimeSpan retryAt;
    private TimeSpan timeout = FirstTimeout;
    private TimeSpan answeredAt;
    private TimeSpan? closedAt;
    private TimeSpan? unhealthySince;
    private Slice? unopened;
    private Home? answering;
    private string? obstacle;

    /// <summary>How long an emptied group stays, so that watches can still read its last changes.</summary>
    public TimeSpan EmptyRetention { get; init; }

    /// <summary>When to call <see cref="Tick"/> again; null if only an answer or a change in the cluster can give work.</summary>
    public TimeSpan? NextTick
    {
        get
        {
            if (requests.IsWaiting)
            {
                return requests.RetryAt ?? Deadline;
            }

            if (retryAt > now)
            {
                return retryAt;
            }

            return cooldownUntil > now ? cooldownUntil : null;
        }
    }

    // No slice divides a stem or the idempotency records of a key, so a slice can be too large for any timeout. After a failure, the mover
    // therefore continues as long as the groups answer.
    private TimeSpan? Deadline => closedAt is not null && timeout > FirstTimeout ? answeredAt + timeout : closedAt + timeout;

    /// <summary>Call this regularly, and after each answer.</summary>
    public void Tick(SpaceTable table, bool leads, TimeSpan time)
    {
        now = time;
        var layout = table.Layout;
        if (!leads || !GroupsWithoutLayout.MayHaveMovedKeys(table))
        {
            requests.GiveUp();
            closedAt = null;
            unhealthySince = null;
            answering = null;
            obstacle = null;
            emptySince.Clear();
            return;
        }

        answeredAt = requests.Proceed(now) ? now : answeredAt;
        if (requests.IsWaiting && now >= Deadline)
        {
            requests.GiveUp();
            OnFailed(null);
        }

        if (!requests.IsWaiting && now >= retryAt && layout.Slice is not { IsRestore: true })
        {
            Begin(table, layout);
        }
    }

    private static KeyInterval CutSlice(Slice pending, ReadOnlyMemory<byte> last)
    {
        // A stem is never in two groups, so the slice ends with a stem of both homes.
        var stem = new[] { pending.From, pending.To }.Min(home => home.StemLengthOf(last.Span));
        var end = (stem is { } length ? KeyInterval.ForPrefix(last[..length]) : KeyInterval.ForKey(last)).End;
        return pending.Keys.Intersect(KeyInterval.UserKeys with { End = end });
    }

    private void Begin(SpaceTable table, Layout layout)
    {
        if (layout is { Slice: { } abandoned, IsInDoubt: false })
        {
            unopened = abandoned;
            Replace(layout, layout.Reopened());
        }
        else if (unopened is { } slice && !layout.IsInDoubt)
        {
            // A group that misses this request adopts the layout from its own node's table.
            unopened = null;
            requests.Write(
                slice.Groups.Where(name => name != RaftGroup.MainName)
                    .Select(name => (name, (LayoutChange)new LayoutChange.Adopt(name, layout))),
                _ => { },
                _ => { });
        }
        else if (obstacle is { } text && text != layout.Obstacle && !table.IsMoveHeld && layout.Pending.Any())
        {
            obstacle = null;
            Replace(layout, layout.Reopened() with { Obstacle = text });
        }
        else if (now >= cooldownUntil)
        {
            obstacle = null;
            BeginWork(table, layout);
        }
    }

    private void BeginWork(SpaceTable table, Layout layout)
    {
        var needed = layout.Groups.ToHashSet(StringComparer.Ordinal);
        emptySince = table.All.Where(space => !space.IsEnding && !needed.Contains(space.Name))
            .ToDictionary(space => space.Group, space => emptySince.GetValueOrDefault(space.Group, now));
        if (layout.IsInDoubt)
        {
            requests.ReadLayouts(table.All.Where(space => !space.IsEnding), found => CatchUp(table, layout, found), OnFailed);
        }
        else if (table.All.FirstOrDefault(HasLongBeenEmpty) is { } empty)
        {
            requests.Write(SpaceChanges.BeginEndOfEmptied(empty, table), OnFailed);
        }
        else if (!table.IsMoveHeld && layout.Pending.FirstOrDefault() is { } pending && AreHealthy(table, pending))
        {
            Survey(layout, pending);
        }
    }

    private bool HasLongBeenEmpty(Space space) => emptySince.TryGetValue(space.Group, out var since) && now - since >= EmptyRetention;

    private bool AreHealthy(SpaceTable table, Slice pending)
    {
        var unhealthy = pending.Groups.FirstOrDefault(name =>
            name != RaftGroup.MainName && !(table.Named(name) is { IsEnding: false } space && isHealthy(space)));
        unhealthySince = unhealthy is null ? null : unhealthySince ?? now;
        obstacle = now - unhealthySince >= HealthTimeout ? $"'{unhealthy}' takes no writes. See keva cluster status." : null;
        return unhealthy is null;
    }

    // Group 0 may have lost its last layouts. The group with the highest one knows where the keys are.
    private void CatchUp(SpaceTable table, Layout own, IEnumerable<Layout> found)
    {
        var highest = found.Prepend(own).MaxBy(layout => layout.Number)!;
        cooldownUntil = now + FirstTimeout;
        if (highest.Groups.FirstOrDefault(name => table.FindGroup(name) is null or { Record.IsEnding: true }) is { } unknown)
        {
            requests.ReadCounter(counter => requests.Write(SpaceChanges.AddWaiting(unknown, table, counter), OnFailed), OnFailed);
        }
        else
        {
            // The lost mover may have given out the next number, too.
            Replace(own, highest.Reopened() with { Number = highest.Number + 2, IsInDoubt = false });
        }
    }

    private void Survey(Layout layout, Slice pending)
    {
        var sources = pending.From.Groups;
        var maxKeys = KeysPerSlice / sources.Count;
        var maxBytes = PagesPerSlice * (pageBytes / sources.Count);

        // Nothing is closed until the new groups have shown that they answer.
        var probes = answering == pending.To ? [] : pending.To.Groups.Except(sources, StringComparer.Ordinal);
        requests.Write(
            sources.Select(name => (name, (LayoutChange)new LayoutChange.Survey(name, layout, pending.Keys, maxKeys, maxBytes)))
                .Concat(probes.Select(name => (name, (LayoutChange)new LayoutChange.Adopt(name, layout)))),
            results => Announce(layout, pending, results),
            OnFailed);
    }

    private void Announce(Layout layout, Slice pending, IReadOnlyDictionary<string, TransactionResult> surveys)
    {
        if (surveys.FirstOrDefault(survey => !survey.Value.Succeeded).Key is { } space)
        {
            obstacle = $"'{space}' keeps answers for Idempotency-Key from before the move. They expire within ten minutes.";
            cooldownUntil = now + MaxCooldown;
            return;
        }

        var keys = surveys.Values.SelectMany(survey => survey.Steps)
            .Aggregate(pending.Keys, (cut, last) => cut.Intersect(CutSlice(pending, last.Key)));
        var closed = layout.Closing(pending with { Keys = keys.Copy() });
        closedAt = now;
        unopened = closed.Slice;
        var copy = new SliceCopy(requests, closed, pageBytes, (count, sessions) => Switch(closed, count, sessions), OnFailed);
        Replace(layout, closed, [], copy.Begin);
    }

    private void Switch(Layout closed, long keys, MovedSessions[] sessions) => Replace(closed, closed.Switched(keys), sessions, () =>
    {
        // The mover pauses half of the time, so that clients keep most of the cluster's throughput.
        cooldownUntil = now + (now - closedAt!.Value);
        closedAt = null;
        answering = closed.Slice!.To;
        timeout = timeout / 2 > FirstTimeout ? timeout / 2 : FirstTimeout;
    });

    private void Replace(Layout layout, Layout next, MovedSessions[]? sessions = null, Action? then = null) =>
        requests.Write(
            [(RaftGroup.MainName, new LayoutChange.Replace(layout.Number, next) { Sessions = sessions })],
            _ => then?.Invoke(),
            outcome =>
            {
                retryAt = now + RetryDelay;
                OnFailed(outcome);
            });

    /// <param name="outcome">Null if the slice has taken too long.</param>
    private void OnFailed(WriteOutcome? outcome)
    {
        var text = outcome switch
        {
            { Transaction: { Refusal: TransactionRefusal.KeyOfSession, Steps: [var record] } } =>
                $"{NamesKey}{KeyGroups.Excerpt(record.Key)}' belongs to a session, and cannot move. End the session, or unspread the key.",
            { Error: { Error: KevaError.StoreFull or KevaError.DiskFull } full } => full.Message,
            _ when timeout == MaxTimeout => $"The next keys cannot be moved: {outcome?.Error?.Message ?? "no answer came in time"}",
            _ => null,
        };
        obstacle = text is null ? null : TextTruncation.Truncate(text, MaxObstacleCharacters).ToString();
        cooldownUntil = now + (timeout < MaxCooldown ? timeout : MaxCooldown);
        timeout = closedAt is null ? timeout : TimeSpan.FromTicks(Math.Min(2 * timeout.Ticks, MaxTimeout.Ticks));
        closedAt = null;
        answering = null;
    }
}
