using Keva.Node.Copies;
using Keva.Node.Recovery.Moments;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store.Backups;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Backups;

/// <summary>
/// Judges a backup directory with the code of <c>keva restore</c>. The main rule: an earlier backup and its changes give the same records
/// as any later backup. So the judge needs no model of the store, and shares no code with the way that changes are recorded.
/// </summary>
internal sealed class RestoreJudge(SimulatedCluster cluster, SimulatedBackupDisk disk, BackupClients clients, SeededRandom random)
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    private readonly ClusterFiles files = BackupCatalog.ReadAsync(disk, default).GetAwaiter().GetResult().Clusters.Single();

    private StoredBackup[] Starts => [.. files.Backups.Where(backup => backup is { IsComplete: true, Description.Chain: not null })];

    public void CompareBackups()
    {
        var scheduled = files.Backups.Where(backup => backup.IsComplete).Select(backup => disk.OpenRead(backup.File));
        foreach (var later in clients.Downloads.Select(bytes => new MemoryStream(bytes)).Concat(scheduled).Select(BackupContent.Read))
        {
            // Of each chain, any earlier backup.
            var target = new RestoreTarget(Revision: later.Description.Revision);
            var chains = Starts.Where(start => start.Moment.Revision < target.Revision).GroupBy(start => start.Description.Chain!.Id);
            foreach (var start in chains.Select(chain => random.Pick(chain.ToArray())))
            {
                if (TryFind(files with { Backups = [start] }, target) is { } point)
                {
                    Compare(Build(point), later, start);
                }
            }
        }

        foreach (var span in new MomentFinder(disk, files, static _ => { }).ListSpans())
        {
            Require(span.Damage is null || span.To == span.From, "backups: a crash damages no chain", $"{span.First.File}: {span.Damage}");
        }
    }

    /// <summary>Any moment may be the last one before a loss. So no change may follow a moment that includes its revision.</summary>
    public void CheckMoments()
    {
        foreach (var start in Starts.DistinctBy(backup => backup.Description.Chain!.Id))
        {
            using var chain = new ChainReader(disk, files, start);
            var complete = 0L;
            while (chain.Read() is { } frame)
            {
                var changes = frame.Span;
                while (Change.TryRead(ref changes, out var change))
                {
                    var revision = change.Revision;
                    var isLate = revision <= complete && revision > start.Moment.Revision;
                    Require(
                        !isLate || change.Kind is ChangeKind.Renewed or ChangeKind.Applied or ChangeKind.Moment,
                        "backups: a moment has all changes up to its revision",
                        $"a change at revision {revision} follows the moment {complete}");
                    complete = change.Kind == ChangeKind.Moment ? revision : complete;
                }
            }
        }
    }

    /// <summary>No renewal is missing that was answered before a revision was written, and no deadline is made up.</summary>
    public void CheckRenewals(DateTimeOffset now)
    {
        foreach (var write in clients.Writes.Where(_ => random.Chance(20.0 / clients.Writes.Count)))
        {
            if (TryFind(files, new RestoreTarget(Revision: write.Revision)) is { } point)
            {
                CheckRenewals(Build(point), answeredBefore: write.Begun, now);
            }
        }
    }

    /// <summary>Checks restores by time and of the latest state, for a time in which the cluster was healthy.</summary>
    /// <param name="clockAt">What the writer's clock has shown at a time of the simulation.</param>
    public void CheckTimes(string writer, Func<TimeSpan, DateTimeOffset> clockAt, TimeSpan from, TimeSpan lostAt)
    {
        var own = files with { Backups = [.. files.Backups.Where(backup => backup.Description.Node == writer)] };
        var latest = TryFind(own, RestoreTarget.Latest);
        Require(latest is not null, "backups: the latest state can be restored", $"{writer} has none");
        CheckAnswered(latest!, lostAt - MaxDelay, clockAt(lostAt));

        for (var at = from; at < lostAt - MaxDelay; at += random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)))
        {
            if (TryFind(own, new RestoreTarget(Time: clockAt(at))) is not { } point)
            {
                // The newest backup may have replaced the earlier changes.
                Require(clockAt(at) < latest!.Backup.Moment.Time, "backups: a healthy cluster leaves no gap", $"{writer} lacks {at}");
                continue;
            }

            var early = clients.Writes.Find(write => write.Begun > at && write.Revision <= point.Moment.Revision);
            Require(early is null, "backups: a time includes no later write", $"{at} gives {point.Moment}, which has {early}");
            CheckAnswered(point, at - MaxDelay, clockAt(at));
        }
    }

    private void CheckAnswered(RestorePoint point, TimeSpan before, DateTimeOffset now)
    {
        var missing = clients.Writes.Find(write => write.Answered < before && write.Revision > point.Moment.Revision);
        Require(missing is null, "backups: a change is saved within 2 s", $"{point.Moment} lacks {missing}, which came before {before}");
        CheckRenewals(Build(point), before, now);
    }

    private void CheckRenewals(BackupContent built, TimeSpan answeredBefore, DateTimeOffset now)
    {
        foreach (var (key, record) in built.Keys.Where(key => key.Key.EndsWith(BackupClients.Renewed, StringComparison.Ordinal)))
        {
            var days = BackupClients.DaysOf(record.EndsAt, now);
            var own = clients.Renewals.FindAll(renewal => renewal.Key == key && renewal.ModRevision == record.ModRevision);
            var missing = own.FindLast(renewal =>
                renewal.Answered < answeredBefore && renewal.Days > days && built.Description.Revision <= renewal.UndoneAfter);

            // A renewal without an answer may have taken effect after a later one.
            var answered = clients.Renewals.Find(renewal => renewal.Days == days);
            Require(
                answered is null || (missing is null && own.Contains(answered)),
                "backups: a restored key has its last deadline",
                $"{key} at revision {built.Description.Revision} has the deadline of {answered}, and lacks {missing}");
        }
    }

    private RestorePoint? TryFind(ClusterFiles some, RestoreTarget target)
    {
        try
        {
            return new MomentFinder(disk, some, static _ => { }).Find(target);
        }
        catch (BackupException)
        {
            return null;
        }
    }

    private BackupContent Build(RestorePoint point)
    {
        using var built = new MemoryStream();
        using var builder = new BackupBuilder(disk, point, static _ => { });
        builder.BuildAsync(built, default).GetAwaiter().GetResult();
        built.Position = 0;
        return BackupContent.Read(built);
    }

    private void Compare(BackupContent built, BackupContent later, StoredBackup start)
    {
        const string Rule = "backups: a backup and its changes equal a later backup";
        var where = $"from {start.File} at revision {start.Moment.Revision} to revision {later.Description.Revision}";
        foreach (var key in built.Keys.Keys.Union(later.Keys.Keys))
        {
            var isLeftOut = start.Without.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));
            var (actual, expected) = (built.Keys.GetValueOrDefault(key), isLeftOut ? null : later.Keys.GetValueOrDefault(key));
            if (actual is not null && expected is not null && key.EndsWith(BackupClients.Renewed, StringComparison.Ordinal))
            {
                expected = expected with { EndsAt = actual.EndsAt };
            }

            Require(actual == expected, Rule, $"{where}: {key} is {actual} and not {expected}");
        }

        var (one, other) = (built.Description, later.Description);
        Require(ShapeOf(one) == ShapeOf(other), Rule, $"{where}: the groups and rules are {ShapeOf(one)} and not {ShapeOf(other)}");
        cluster.Situations.Count(Situation.BackupBuiltFromChanges);
        if (ShapeOf(one) != ShapeOf(start.Description))
        {
            cluster.Situations.Count(Situation.BackupBuiltAcrossNewGroups);
        }
    }

    private static string ShapeOf(BackupDescription description) =>
        $"{string.Join(' ', description.Groups.Select(group => (group.Prefix, group.Group, group.Replicas)))} "
        + string.Join(' ', description.Rules ?? []);
}
