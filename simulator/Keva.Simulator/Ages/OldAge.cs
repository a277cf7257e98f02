using Keva.Simulator.Actors;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;

namespace Keva.Simulator.Ages;

/// <summary>Makes the processes of an old cluster old, and notes which limits the run has passed.</summary>
internal sealed class OldAge(SimulatedCluster cluster, AgePlan plan)
{
    /// <summary>The types whose counters have been raised.</summary>
    public HashSet<Type> RaisedCounters { get; } = [];

    /// <summary>
    /// Lets the years pass for a process that has started when its machine booted. Call this before the process has made a promise that
    /// depends on time.
    /// </summary>
    /// <param name="parts">The objects of the process from which its counters can be reached.</param>
    public void PassYears(DeterministicHost host, IEnumerable<object> parts)
    {
        if (host.IsAborted)
        {
            return;
        }

        host.PassUptime();
        var owners = OldCounters.Raise(parts, plan.Counter);
        if (owners.Count == 0)
        {
            throw new InvalidOperationException($"no counter of {host} was found");
        }

        RaisedCounters.UnionWith(owners);
        cluster.Log($"{host} has run for {plan.Uptime.TotalDays:0} days");
    }

    /// <summary>Call this at the end of the run.</summary>
    public void CountPassedLimits()
    {
        var raft = cluster.Rules.Raft;
        var last = raft.Committed > plan.LastEntry.Index ? raft.CommittedAt(raft.Committed).Id : plan.LastEntry;
        var row = cluster.Machines.SelectMany(machine => machine.Journal.Rows).Select(stored => stored.Row.Number).DefaultIfEmpty().Max();
        CountIfPassed(Situation.TermPassedLimit, plan.LastEntry.Term.Value, last.Term.Value);
        CountIfPassed(Situation.IndexPassedLimit, plan.LastEntry.Index.Value, last.Index.Value);
        CountIfPassed(Situation.RevisionPassedLimit, plan.Revision, cluster.Rules.Store.Revision);
        CountIfPassed(Situation.JournalRowPassedLimit, plan.JournalRow, row);
        CountIfPassed(Situation.WriteNumberPassedLimit, plan.Counter, (long)cluster.Rules.Store.HighestWriteNumber);
        foreach (var clock in cluster.Running.Take(1).Select(process => process.Host.TimeProvider))
        {
            CountIfPassed(Situation.WallClockPassedLimit, plan.WallClock.ToUnixTimeSeconds(), clock.GetUtcNow().ToUnixTimeSeconds());
            if (clock.GetElapsedTime(0) >= plan.UptimeLimit)
            {
                cluster.Situations.Count(Situation.UptimePassedLimit);
            }
        }
    }

    private void CountIfPassed(Situation situation, long first, long last)
    {
        if (last >= AgePlan.LimitAbove(first))
        {
            cluster.Situations.Count(situation);
        }
    }
}
