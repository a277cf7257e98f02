using Keva.Node.Backups.Moments;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Backups;

/// <summary>Restores times of the whole run, from each node's files and from all. The result must be right, or a refusal.</summary>
internal sealed class TimeJudge(
    SimulatedCluster cluster, RestoreJudge judge, BackupClients clients, WriterClocks clocks, SeededRandom random)
{
    private const int Samples = 40;

    /// <summary>For any time, whatever has happened then.</summary>
    public void CheckAll()
    {
        for (var sample = 0; sample < Samples; sample++)
        {
            var reading = random.Pick(clocks.Readings);
            var own = judge.TryFind(judge.FilesOf(reading.Writer), new RestoreTarget(Time: reading.Time));
            Check(own, reading, clocks.Twins(reading, reading.Writer));
            cluster.Situations.Count(own is null ? Situation.TimeRefused : Situation.TimeRestored);

            // If a right clock has the time, no wrong one may outvote it.
            var all = judge.TryFind(judge.Files, new RestoreTarget(Time: reading.Time));
            var isProven = own is not null && reading.IsRight && !clocks.Twins(reading, reading.Writer).Any();
            Check(all, reading, clocks.Twins(reading, writer: null).Where(twin => twin.IsRight || !isProven));
            if (all is not null && sample % 10 == 0)
            {
                judge.CheckName(all);
            }
        }
    }

    /// <summary>For a time in which the cluster was healthy or idle, and which has ended with the loss of all nodes.</summary>
    /// <param name="keepsAll">Whether the settings let the nodes keep all their files.</param>
    /// <param name="limited">The writers that have reached their limit on changes.</param>
    public void CheckHealthy(TimeSpan from, TimeSpan lostAt, bool keepsAll, HashSet<string> limited)
    {
        var healthy = clocks.Readings.Where(reading => reading.At >= from && reading.At <= lostAt && !limited.Contains(reading.Writer));
        foreach (var own in healthy.GroupBy(reading => reading.Writer))
        {
            var files = judge.FilesOf(own.Key);
            var latest = judge.TryFind(files, RestoreTarget.Latest);
            Require(latest is not null, "backups: the latest state can be restored", $"{own.Key} has none: {judge.LastRefusal}");
            judge.CheckAnswered(latest!, lostAt - RestoreJudge.MaxDelay, own.Last().Time);

            var chain = files.Backups.Where(backup => backup.Description.Chain?.Id == latest!.Backup.Description.Chain?.Id);
            var begun = keepsAll ? chain.First().Moment.Time : latest!.Backup.Moment.Time;
            foreach (var reading in own.Where(reading => reading.At < lostAt - RestoreJudge.MaxDelay && random.Chance(0.03)))
            {
                var target = new RestoreTarget(Time: reading.Time);
                var point = judge.TryFind(files, target);

                // If a clock has jumped over the time, chains may contradict each other. The healthy chain alone must still have it.
                var isRestored = clocks.WasJumpedOver(reading)
                    ? judge.TryFind(files with { Backups = [.. chain] }, target) is not null
                    : point is not null && judge.TryFind(judge.Files, target) is not null;
                Require(
                    isRestored || reading.Time < begun || clocks.IsNearWrongClock(reading),
                    "backups: a healthy cluster leaves no gap",
                    $"{reading}: {judge.LastRefusal}");
                Check(point, reading, clocks.Twins(reading, reading.Writer));
                if (point is not null && !clocks.IsNearWrongClock(reading))
                {
                    judge.CheckAnswered(point, reading.At - RestoreJudge.MaxDelay, reading.Time);
                }
            }
        }
    }

    /// <summary>After the data has returned to an earlier state, each time belongs to one of two histories.</summary>
    /// <param name="abandoned">The names of the files from before the rollback.</param>
    public void CheckRollback(TimeSpan abandonedFrom, TimeSpan rolledBackAt, HashSet<string> abandoned)
    {
        var readings = clocks.Readings.FindAll(reading => reading.At > abandonedFrom && random.Chance(0.02));
        foreach (var reading in readings.Where(reading => !clocks.IsNearWrongClock(reading)))
        {
            var target = new RestoreTarget(Time: reading.Time);
            var isLater = reading.At > rolledBackAt + RestoreJudge.MaxDelay;
            foreach (var point in new[] { judge.TryFind(judge.Files, target), judge.TryFind(judge.FilesOf(reading.Writer), target) })
            {
                Require(
                    point is null || !(isLater && abandoned.Contains(point.Backup.File)),
                    "backups: an abandoned history never wins",
                    $"{reading} gives {point?.Moment} from {point?.Backup.File}");
                var history = clients.Writes.FindAll(write => write.Begun > rolledBackAt != abandoned.Contains(point?.Backup.File ?? ""));
                Check(point, reading, twins: [], history);
            }
        }

        var latest = judge.TryFind(judge.Files, RestoreTarget.Latest);
        Require(
            latest is null || !abandoned.Contains(latest.Backup.File),
            "backups: an abandoned history never wins",
            $"the latest state is {latest?.Moment} from {latest?.Backup.File}");
        cluster.Situations.Count(Situation.BackupsRolledBack);
    }

    /// <param name="twins">The user may have meant these instants instead.</param>
    private void Check(RestorePoint? point, ClockReading reading, IEnumerable<ClockReading> twins, List<AnsweredWrite>? writes = null)
    {
        writes ??= clients.Writes;
        if (point is null || twins.Any(twin => FindFaults(twin.At) is (null, null)))
        {
            return;
        }

        var (early, missing) = FindFaults(reading.At);
        var source = $"{reading} gives {point.Moment} from {point.Backup.File}";
        Require(early is null, "backups: a time includes no later write", $"{source}, which has {early}");
        Require(missing is null, "backups: a time is covered or refused", $"{source}, which lacks {missing}");

        (AnsweredWrite?, AnsweredWrite?) FindFaults(TimeSpan at) => (
            writes.Find(write => write.Begun > at && write.Revision <= point.Moment.Revision),
            writes.Find(write => write.Answered < at - RestoreJudge.MaxDelay && write.Revision > point.Moment.Revision));
    }
}
