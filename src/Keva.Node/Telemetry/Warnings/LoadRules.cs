using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Node.Telemetry.Instruments;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if the mailbox of an actor holds too many messages for a while.</summary>
/// <param name="limit">The number of messages that counts as too many.</param>
internal sealed class MailboxRule(int limit) : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<string, ConditionTimer> actors = new(StringComparer.Ordinal);

    public string Code => "mailbox_grows";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var full = new List<string>();
        foreach (var (actor, messages) in measurements.Mailboxes)
        {
            if (!actors.TryGetValue(actor, out var condition))
            {
                actors.Add(actor, condition = new ConditionTimer());
            }

            if (condition.Update(messages >= limit, measurements.Now) >= Timeout)
            {
                full.Add(string.Create(CultureInfo.InvariantCulture, $"{actor} ({messages})"));
            }
        }

        return full.Count == 0
            ? null
            : new Finding(
                $"Messages arrive faster than this node handles them, at: {string.Join(", ", full)}.",
                "This node is overloaded. Check its processor (a busy neighbour, a limit of its container), "
                + "and spread clients over the nodes. If the messages wait for the journal or the store, check the disk.");
    }
}

/// <summary>Warns if a peer lags far behind the leader's log.</summary>
/// <param name="limit">The number of entries that counts as too many.</param>
internal sealed class LaggingPeerRule(long limit) : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<string, ConditionTimer> peers = new(StringComparer.Ordinal);

    public string Code => "peer_lags";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var late = new List<string>();
        var worstLags = measurements.Replicas.SelectMany(space => NetworkInstruments.LagsOf(space.View, space.Consensus))
            .Concat(NetworkInstruments.LagsOf(measurements.View, measurements.Consensus))
            .GroupBy(lag => lag.Peer.Id, (_, peerLags) => peerLags.MaxBy(lag => lag.Entries));
        foreach (var (peer, entries) in worstLags)
        {
            if (!peers.TryGetValue(peer.Name, out var condition))
            {
                peers.Add(peer.Name, condition = new ConditionTimer());
            }

            // Ignore peers that are down: MissingMemberRule already warns about them.
            if (condition.Update(entries >= limit && peer.Status == Gateway.MemberStatus.Up, measurements.Now) >= Timeout)
            {
                late.Add($"{peer.Name} ({CountText.Of(entries, "entry", "entries")})");
            }
        }

        return late.Count == 0
            ? null
            : new Finding(
                $"Far behind the leader's log: {string.Join(", ", late)}.",
                "The disk or the network of such a node is too slow for the load, or the node is receiving a snapshot "
                + "(keva_snapshot_receives_total). Until the node has caught up, it cannot stand in for another node that fails.");
    }
}

/// <summary>Warns if somebody set the machine's clock, or if the machine was suspended.</summary>
internal sealed class ClockJumpRule : IWarningRule
{
    private static readonly TimeSpan MinJump = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(5);

    private TimeSpan? offset;
    private (TimeSpan At, TimeSpan By)? last;

    public string Code => "clock_jumped";

    /// <summary>How many times the clock has jumped.</summary>
    public long Jumps { get; private set; }

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var now = measurements.WallClock.UtcDateTime - DateTime.UnixEpoch - measurements.Now;
        if (offset is { } before && (now - before).Duration() >= MinJump)
        {
            Jumps++;
            last = (measurements.Now, now - before);
        }

        // A time service such as NTP corrects the clock in small steps. Each step changes the offset between the wall clock and monotonic
        // time. Compare with the previous check's offset, not the first check's, so that the steps do not add up to a jump.
        offset = now;
        return last is { } jump && measurements.Now - jump.At < Retention
            ? new Finding(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The machine's clock jumped {(jump.By < TimeSpan.Zero ? "back" : "ahead")} by "
                    + $"{jump.By.Duration().TotalSeconds:0.0} s."),
                "Consensus does not use this clock, but times in logs and graphs are wrong, "
                + "and keys expire by this clock if this node becomes the leader. Check whether the machine was suspended or migrated, "
                + "and whether its time service works (chronyc tracking, timedatectl).")
            : null;
    }
}

/// <summary>Warns if the node's clock differs from the leader's time.</summary>
internal sealed class ClockSkewRule : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ConditionTimer condition = new();

    public string Code => "clock_off";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var difference = measurements.WallClock - (measurements.LogTime ?? measurements.WallClock);
        return condition.Update(difference.Duration() >= Contracts.LogTime.Tolerance, measurements.Now) < Timeout
            ? null
            : new Finding(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"This node's clock is {difference.Duration().TotalSeconds:0} s {(difference < TimeSpan.Zero ? "behind" : "ahead of")} "
                    + $"the leader's time, by which keys expire."),
                "Correct the clock (chronyc tracking, timedatectl) before this node leads: "
                + "each new leader takes its time from its own clock, and keys would expire too early or too late. "
                + "If the leader's time is wrong, correct the leader's clock, and then run keva cluster transfer.");
    }
}

/// <summary>Warns if the process has paused for a while.</summary>
internal sealed class PauseRule : IWarningRule
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(5);

    private TimeSpan? previous;
    private (TimeSpan At, TimeSpan For)? last;

    public string Code => "process_paused";

    /// <summary>How many times the process has paused.</summary>
    public long Pauses { get; private set; }

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (previous is { } before && measurements.Now - before - CheckInterval is var pause && pause >= MinPause)
        {
            Pauses++;
            last = (measurements.Now, pause);
        }

        previous = measurements.Now;
        return last is { } seen && measurements.Now - seen.At < Retention
            ? new Finding(
                string.Create(CultureInfo.InvariantCulture, $"This process stood still for {seen.For.TotalSeconds:0.0} s."),
                "A leader that pauses this long loses its leadership. Look for a machine without free processor or memory (swapping), "
                + "a container's limit, or a debugger; dotnet_gc_pause_time_seconds_total shows whether it was the garbage collector.")
            : null;
    }
}
