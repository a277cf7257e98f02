using System.Globalization;
using Keva.Node.Platform.Telemetry.Instruments;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Platform.Telemetry.Warnings;

/// <summary>Warns if the mailbox of an actor holds too many messages for a while.</summary>
/// <param name="limit">The number of messages that counts as too many.</param>
internal sealed class MailboxRule(int limit) : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<string, Persistence> actors = new(StringComparer.Ordinal);

    public string Code => "mailbox_grows";

    public Finding? Judge(VitalSigns signs)
    {
        var full = new List<string>();
        foreach (var (actor, messages) in signs.Mailboxes)
        {
            if (!actors.TryGetValue(actor, out var persistence))
            {
                actors.Add(actor, persistence = new Persistence());
            }

            if (persistence.Note(messages >= limit, signs.Now) >= Timeout)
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

    private readonly SortedDictionary<string, Persistence> peers = new(StringComparer.Ordinal);

    public string Code => "peer_lags";

    public Finding? Judge(VitalSigns signs)
    {
        var late = new List<string>();
        var worstLags = signs.Replicas.SelectMany(space => NetworkInstruments.LagsOf(space.View, space.Consensus))
            .Concat(NetworkInstruments.LagsOf(signs.View, signs.Consensus))
            .GroupBy(lag => lag.Peer.Id, (_, ofPeer) => ofPeer.MaxBy(lag => lag.Entries));
        foreach (var (peer, entries) in worstLags)
        {
            if (!peers.TryGetValue(peer.Name, out var persistence))
            {
                peers.Add(peer.Name, persistence = new Persistence());
            }

            // Ignore peers that are down: MissingMemberRule already warns about them.
            if (persistence.Note(entries >= limit && peer.Status == Gateway.MemberStatus.Up, signs.Now) >= Timeout)
            {
                late.Add(string.Create(CultureInfo.InvariantCulture, $"{peer.Name} ({entries} entries)"));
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
internal sealed class ClockRule : IWarningRule
{
    private static readonly TimeSpan Jump = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(5);

    private TimeSpan? offset;
    private (TimeSpan At, TimeSpan By)? last;

    public string Code => "clock_jumped";

    /// <summary>How many times the clock has jumped.</summary>
    public long Jumps { get; private set; }

    public Finding? Judge(VitalSigns signs)
    {
        var now = signs.WallClock.UtcDateTime - DateTime.UnixEpoch - signs.Now;
        if (offset is { } before && (now - before).Duration() >= Jump)
        {
            Jumps++;
            last = (signs.Now, now - before);
        }

        // A time service such as NTP corrects the clock in small steps. Each step changes the offset between the wall clock and monotonic
        // time. Compare with the previous check's offset, not the first check's, so that the steps do not add up to a jump.
        offset = now;
        return last is { } jump && signs.Now - jump.At < Remembered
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
internal sealed class ClockDifferenceRule : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly Persistence persistence = new();

    public string Code => "clock_off";

    public Finding? Judge(VitalSigns signs)
    {
        var difference = signs.WallClock - (signs.LogTime ?? signs.WallClock);
        return persistence.Note(difference.Duration() >= Consensus.LogTime.Tolerance, signs.Now) < Timeout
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
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(5);

    private TimeSpan? previous;
    private (TimeSpan At, TimeSpan For)? last;

    public string Code => "process_paused";

    /// <summary>How many times the process has paused.</summary>
    public long Pauses { get; private set; }

    public Finding? Judge(VitalSigns signs)
    {
        if (previous is { } before && signs.Now - before - LookInterval is var pause && pause >= Long)
        {
            Pauses++;
            last = (signs.Now, pause);
        }

        previous = signs.Now;
        return last is { } seen && signs.Now - seen.At < Remembered
            ? new Finding(
                string.Create(CultureInfo.InvariantCulture, $"This process stood still for {seen.For.TotalSeconds:0.0} s."),
                "A leader that pauses this long loses its leadership. Look for a machine without free processor or memory (swapping), "
                + "a container's limit, or a debugger; dotnet_gc_pause_time_seconds_total shows whether it was the garbage collector.")
            : null;
    }
}
