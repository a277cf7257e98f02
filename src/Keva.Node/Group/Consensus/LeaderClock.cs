using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Group.Consensus;

/// <summary>
/// The time with which a leader stamps time-dependent commands. Within a term, this time advances at a steady rate, even if somebody
/// changes the machine's clock. So setting the clock ahead does not make keys expire too early.
/// </summary>
/// <param name="clock">Its timestamps also count the time in which the machine sleeps.</param>
/// <param name="awakeTime">The monotonic time, which stands still meanwhile.</param>
internal sealed class LeaderClock(TimeProvider clock, Func<TimeSpan> awakeTime)
{
    private static readonly TimeSpan MinSleep = TimeSpan.FromSeconds(1);

    private TimeSpan slept = clock.GetElapsedTime(0) - awakeTime();
    private Term term;
    private DateTimeOffset startTime;
    private long startTimestamp;

    /// <summary>Returns true once after each sleep of the machine.</summary>
    public bool HasSlept()
    {
        // In this order, a pause between the two readings cannot look like a sleep.
        var total = clock.GetElapsedTime(0) - awakeTime();
        var hasSlept = total - slept >= MinSleep;
        slept = hasSlept ? total : slept;
        return hasSlept;
    }

    /// <summary>
    /// Returns the proposals with the leader's time stamped on each time-dependent command, ready to be appended to the log in this term.
    /// </summary>
    public IReadOnlyList<Proposal> Stamp(IReadOnlyList<Proposal> proposals, Term current)
    {
        var count = 0;
        for (; count < proposals.Count && !CommandCodec.DependsOnTime(proposals[count].Payload); count++)
        {
        }

        if (count == proposals.Count)
        {
            return proposals;
        }

        var now = NowIn(current);
        return [.. proposals.Select(proposal => proposal with { Payload = CommandCodec.WithTime(proposal.Payload, now) })];
    }

    /// <summary>
    /// Returns the leader's current time in this term, in milliseconds since 1970. New commands are stamped with this time.
    /// </summary>
    public long NowIn(Term current)
    {
        if (current != term)
        {
            term = current;
            startTime = clock.GetUtcNow();
            startTimestamp = clock.GetTimestamp();
        }

        return (startTime + clock.GetElapsedTime(startTimestamp)).ToUnixTimeMilliseconds();
    }
}
