using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store.Backups;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Backups;

/// <summary>
/// Judges a backup directory with the code of <c>keva restore</c>. The main rule: an earlier backup and its changes give the same records
/// as any later backup. So the judge needs no model of the store, and shares no code with the way that changes are recorded.
/// </summary>
internal sealed class RestoreJudge(SimulatedCluster cluster, SimulatedBackupDisk disk, BackupClients clients, SeededRandom random)
{
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    public ClusterFiles Files { get; } = BackupCatalog.ReadAsync(disk, default).GetAwaiter().GetResult().Clusters.Single();

    public string? LastRefusal { get; private set; }

    private StoredBackup[] Starts => [.. Files.Backups.Where(backup => backup is { IsComplete: true, Description.Chain: not null })];

    public void CompareBackups()
    {
        var scheduled = Files.Backups.Where(backup => backup.IsComplete).Select(backup => disk.OpenRead(backup.File));
        foreach (var later in clients.Downloads.Select(bytes => new MemoryStream(bytes)).Concat(scheduled).Select(BackupContent.Read))
        {
            // Of each chain, any earlier backup.
            var target = new RestoreTarget(Revision: later.Description.Revision);
            var chains = Starts.Where(start => start.Moment.Revision < target.Revision).GroupBy(start => start.Description.Chain!.Id);
            foreach (var start in chains.Select(chain => random.Pick(chain.ToArray())))
            {
                if (TryFind(Files with { Backups = [start] }, target) is { } point)
                {
                    Compare(Build(point), later, start);
                }
            }
        }

        foreach (var span in new MomentFinder(disk, Files, static _ => { }).ListSpans())
        {
            Require(span.Damage is null || span.To == span.From, "backups: a crash damages no chain", $"{span.First.File}: {span.Damage}");
        }
    }

    /// <summary>Any moment may be the last one before a loss. So no change may follow a moment that includes its revision.</summary>
    public void CheckMoments()
    {
        foreach (var start in Starts.DistinctBy(backup => backup.Description.Chain!.Id))
        {
            using var chain = new ChainReader(disk, Files, start);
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
            // The revision before the write has the renewals up to that write, too, unless the restore says that it may lack them.
            if (TryFind(Files, new RestoreTarget(Revision: write.Revision - random.Below(2))) is { } point
                && (point.Moment.Revision == write.Revision || !point.Warnings.Contains(MomentFinder.EndsWithRevision)))
            {
                CheckRenewals(Build(point), answeredBefore: write.Begun, now);
            }
        }
    }

    /// <summary>A repair compares positions. So of two states that differ by a write, the later one must have a later position.</summary>
    public void CheckPositions()
    {
        foreach (var write in clients.Writes.Where(_ => random.Chance(10.0 / clients.Writes.Count)))
        {
            // Backups have positions of their own, so both states must come from one backup.
            if (TryFind(Files, new RestoreTarget(Revision: write.Revision - 1)) is not { } point
                || TryFind(Files with { Backups = [point.Backup] }, new RestoreTarget(Revision: write.Revision)) is not { } next)
            {
                continue;
            }

            var (before, after) = (Build(point), Build(next));
            var hasWrite = after.Keys.Values.Any(key => key.ModRevision == write.Revision);
            var known = PositionsOf(before.Description).ToDictionary(StringComparer.Ordinal);
            var isLater = PositionsOf(after.Description).Any(group => !known.TryGetValue(group.Key, out var earlier)
                || (after.Description.UpperBoundOf(group.Key) ?? group.Value).IsAfter(earlier));
            Require(!hasWrite || isLater, "backups: a write advances a position", $"revision {write.Revision}, from {point.Backup.File}");
        }
    }

    public ClusterFiles FilesOf(string node) => Files with { Backups = [.. Files.Backups.Where(one => one.Description.Node == node)] };

    /// <summary>The printed command must give the state that the preview has shown.</summary>
    public void CheckName(RestorePoint point)
    {
        const string Rule = "backups: a printed moment gives the same state";
        var again = TryFind(Files, RestoreTarget.Parse(point.Name.Argument, default, zone: null));
        Require(again is not null, Rule, $"{point.Name}: {LastRefusal}");
        var (shown, restored) = (Build(point).Keys, Build(again!).Keys);
        var other = shown.Keys.Union(restored.Keys).FirstOrDefault(key => shown.GetValueOrDefault(key) != restored.GetValueOrDefault(key));
        Require(other is null, Rule, $"{point.Name} has another {other} from {again!.Backup.File} than from {point.Backup.File}");
    }

    /// <summary>The time that a history prints beside a value must give that value, whatever the nodes' clocks did.</summary>
    public void CheckHistory()
    {
        const string Rule = "backups: a printed time gives its value";
        var newest = BackupContent.Read(disk.OpenRead(Files.Backups.Last(backup => backup.IsComplete).File));
        var busiest = newest.Keys.Where(key => !key.Key.StartsWith('\u00ff')).OrderByDescending(key => key.Value.Version);
        foreach (var key in busiest.Take(1).Select(key => key.Key))
        {
            var bytes = Encoding.Latin1.GetBytes(key);
            var past = new KeyPast(disk, Files, bytes, static _ => { }).ReadAsync(default).ToListAsync().AsTask().GetAwaiter().GetResult();
            var finder = new MomentFinder(disk, Files, static _ => { }) { UndoneKeys = new(bytes, IsOneKey: true) };
            foreach (var value in past.Where((_, at) => at % ((past.Count / 8) + 1) == 0))
            {
                var printed = $"{key} has revision {value.Moment.Revision} at {MarkedTime.TextOf(value.Time)}";
                var expected = value.Kind == PastChange.Set ? value.Moment.Revision : (long?)null;
                if (value.OnlyIn is { } file)
                {
                    var stored = BackupContent.Read(disk.OpenRead(file)).Keys.GetValueOrDefault(key)?.ModRevision;
                    Require(stored == expected, Rule, $"{key} has revision {value.Moment.Revision} in {file}, but that file has {stored}");
                    continue;
                }

                try
                {
                    var point = finder.Find(RestoreTarget.Parse(MarkedTime.TextOf(value.Time), default, zone: null));
                    var restored = Build(point).Keys.GetValueOrDefault(key)?.ModRevision;
                    Require(restored == expected, Rule, $"{printed}, but that time gives {point.Moment}");
                }
                catch (UnrestorableException refusal)
                {
                    Require(false, Rule, $"{printed}, but {refusal.Message}");
                }
            }
        }
    }

    public void CheckAnswered(RestorePoint point, TimeSpan before, DateTimeOffset now)
    {
        var missing = clients.Writes.Find(write => write.Answered < before && write.Revision > point.Moment.Revision);
        Require(missing is null, "backups: a change is saved in time", $"{point.Moment} lacks {missing}, which came before {before}");
        CheckRenewals(Build(point), before, now);
    }

    /// <summary>Returns null after a refusal. Each state that the refusal offers must be restorable.</summary>
    public RestorePoint? TryFind(ClusterFiles some, RestoreTarget target, bool isOffered = false)
    {
        try
        {
            return new MomentFinder(disk, some, static _ => { }).Find(target);
        }
        catch (UnrestorableException refusal)
        {
            Require(!isOffered, "backups: a refusal offers states that exist", $"{refusal.Message}");
            refusal.Alternatives.Where(_ => random.Chance(0.2)).ToList().ForEach(offer => TryFind(some, offer.Target, isOffered: true));
            LastRefusal = $"{refusal.Message}. The backups: {string.Join(", ", some.Backups.Select(Describe))}";
            return null;
        }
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
            var subject = key.StartsWith("\u00ffj", StringComparison.Ordinal) ? key[2..] : key;
            var isLeftOut = start.Without.Any(prefix => subject.StartsWith(prefix, StringComparison.Ordinal));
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

    private static string Describe(StoredBackup backup) =>
        $"{backup.File} (chain {backup.Description.Chain?.Id}, term {backup.Description.TermIdentity})";

    private static IEnumerable<KeyValuePair<string, LogEntryModel>> PositionsOf(BackupDescription description) => description.Groups
        .Select(group => KeyValuePair.Create(group.Prefix, group.Last))
        .Append(KeyValuePair.Create(RaftGroup.MainName, description.Main!));

    private static string ShapeOf(BackupDescription description) =>
        $"{string.Join(' ', description.Groups.Select(group => (group.Prefix, group.Group, group.Replicas)))} "
        + $"{string.Join(' ', description.Rules ?? [])} {string.Join(' ', description.Versioned ?? [])}";
}
