using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Keva.Simulator.Workload;
using Keva.Store;
using Keva.Store.Commands;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Transactions;

/// <summary>
/// Replays the clients' requests on one plain map, in the order of their revisions. The replay must give every answer, every event of the
/// watch, and every snapshot. This class reads no node's state, and shares no code with the store.
/// </summary>
/// <remarks>
/// Revisions of different groups may contradict real time. So each request gets the earliest moment that follows its invocation and the
/// moments of all earlier requests that conflict with it. The history is strictly serializable if no answer came before that moment.
/// </remarks>
internal sealed class SerializabilityChecker(TransactionHistory history, IEnumerable<string> keys)
{
    private const string Once = "transactions: a request applies once, and a refused one never";

    private readonly Dictionary<string, Cell> cells = keys.ToDictionary(key => key, key => new Cell(key), StringComparer.Ordinal);
    private readonly ILookup<string?, WatchEvent> eventsByValue = history.Events.ToLookup(one => one.Value, StringComparer.Ordinal);

    // The events of the present revision that no request has caused yet.
    private readonly List<WatchEvent> unexplained = [];
    private long revision;

    public void Check()
    {
        var events = history.Events.ToLookup(one => one.Revision);
        var requests = history.Requests.Where(request => RevisionOf(request) is not null).ToLookup(request => RevisionOf(request)!.Value);
        var snapshots = history.Snapshots.ToLookup(snapshot => snapshot.Revision);
        var revisions = events.Select(one => one.Key).Union(requests.Select(one => one.Key)).Union(snapshots.Select(one => one.Key));
        foreach (var next in revisions.Order())
        {
            revision = next;
            unexplained.AddRange(events[next]);
            requests[next].Where(TakesRevision).ToList().ForEach(Replay);
            unexplained.ForEach(Expire);
            unexplained.Clear();
            requests[next].Where(request => !TakesRevision(request)).ToList().ForEach(Replay);
            snapshots[next].ToList().ForEach(Compare);
        }

        var left = cells.Values.FirstOrDefault(cell => cell.Expires || cell.Session != UInt128.Zero);
        Require(left is null, "transactions: keys end with their session or time", $"{left!.Key} is still {left.Version}");
    }

    private static string Text(ReadOnlyMemory<byte> value) => Encoding.UTF8.GetString(value.Span);

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static bool TakesRevision(ClientRequest request) => request.Answer is not { Deleted: 0 } answer
        || (answer.Succeeded ? request.Transaction.Then : request.Transaction.Else)
            .Any(step => step.Kind is StepKind.Set or StepKind.Increment);

    // A request without an answer is recognised by a value that it sets.
    private long? RevisionOf(ClientRequest request) => request.Answer?.Revision ?? request.Transaction.Then.Concat(request.Transaction.Else)
        .Where(step => request.IsInDoubt && step.Kind == StepKind.Set)
        .SelectMany(step => eventsByValue[Text(step.Value)])
        .Min(set => (long?)set.Revision);

    private Cell CellOf(ReadOnlyMemory<byte> key) => cells[ClientValue.KeyText(key.Span)];

    private IEnumerable<Cell> CellsOf(TransactionStep step) => step.Kind == StepKind.DeletePrefix
        ? cells.Values.Where(cell => cell.Key.StartsWith(Text(step.Key), StringComparison.Ordinal))
        : [CellOf(step.Key)];

    private bool Holds(Condition condition) => condition.Kind == ConditionKind.Exists
        ? CellOf(condition.Key).Version != default
        : CellOf(condition.Key).Version.Revision == condition.Revision;

    private void Replay(ClientRequest request)
    {
        var succeeded = request.Transaction.If.All(Holds);
        var used = request.Transaction.If.Select(condition => CellOf(condition.Key)).ToList();
        var changes = new List<WatchEvent>();
        var values = new List<KeyVersion>();
        foreach (var step in succeeded ? request.Transaction.Then : request.Transaction.Else)
        {
            used.AddRange(CellsOf(step));
            changes.AddRange(CellsOf(step).Select(cell => Apply(step, cell)).OfType<WatchEvent>());
            if (step.Kind is StepKind.Get or StepKind.Increment)
            {
                values.Add(CellOf(step.Key).Version);
            }
        }

        var expected = ClientAnswer.Of(revision, succeeded, changes.Count(change => change.Value is null), values);
        Require(
            request.Answer is null || request.Answer == expected,
            "transactions: an answer is true at its revision",
            $"{request} got {request.Answer}, and not {expected}");
        foreach (var change in changes)
        {
            Require(unexplained.Remove(change), "transactions: all changes have one revision", $"no watch shows {change} of {request}");
        }

        CheckRealTime(request, used, changes.ConvertAll(change => cells[change.Key]));
    }

    private static void CheckRealTime(ClientRequest request, List<Cell> used, List<Cell> written)
    {
        var moment = used.Select(cell => cell.WrittenAt).Concat(written.Select(cell => cell.UsedAt)).Append(request.Invoked).Max();
        Require(
            moment <= request.Completed,
            "transactions: strict serializability",
            $"{request} was answered at {request.Completed}, but follows a request from {moment}");
        used.ForEach(cell => cell.UsedAt = Later(cell.UsedAt, moment));
        foreach (var cell in written)
        {
            cell.WrittenAt = moment;
            Require(
                cell.SnapshotInvoked <= request.Completed,
                "transactions: a snapshot has every acknowledged write",
                $"{request} was answered at {request.Completed}, but a snapshot from {cell.SnapshotInvoked} lacks {cell.Key}");
        }
    }

    /// <summary>Returns null if a watch does not see the step.</summary>
    private WatchEvent? Apply(TransactionStep step, Cell cell)
    {
        var exists = cell.Version != default;
        Require(exists || !step.KeepsLifetime, "transactions: a set that keeps a lifetime creates no key", $"{cell.Key} has come back");
        var keepsLifetime = exists && (step.KeepsLifetime || step.Kind == StepKind.Increment);
        if (step.Kind is StepKind.Set or StepKind.Increment && !keepsLifetime)
        {
            (cell.Expires, cell.Session) = (step.TimeToLive > 0, step.Session);
        }

        switch (step.Kind)
        {
            case StepKind.Set:
                return Set(cell, Text(step.Value));
            case StepKind.Increment:
                var count = long.Parse(cell.Version.Value ?? "0", CultureInfo.InvariantCulture);
                return Set(cell, (count + BinaryPrimitives.ReadInt64LittleEndian(step.Value.Span)).ToString(CultureInfo.InvariantCulture));
            case StepKind.Delete or StepKind.DeletePrefix when exists:
                cell.Remove();
                return new WatchEvent(revision, cell.Key, KeyChangeKind.Deleted, Value: null);
            default:
                cell.Expires |= exists && step.Kind == StepKind.Touch;
                return null;
        }
    }

    private WatchEvent Set(Cell cell, string value)
    {
        cell.Version = new KeyVersion(value, revision);
        return new WatchEvent(revision, cell.Key, KeyChangeKind.Set, value);
    }

    private void Expire(WatchEvent change)
    {
        var cell = cells[change.Key];
        Require(change.Kind == KeyChangeKind.Ended, Once, $"no request explains {change}");
        Require(
            cell.Expires || cell.Session != UInt128.Zero,
            "transactions: only keys with a lifetime end",
            $"{cell.Key} ends at {revision}, but is {cell.Version} for ever");
        cell.WrittenAt = cell.UsedAt = cell.Expires ? cell.UsedAt : Later(cell.UsedAt, history.SessionEnds[cell.Session]);
        cell.Remove();
    }

    private void Compare(KeySnapshot snapshot)
    {
        foreach (var (key, found) in snapshot.Keys)
        {
            var cell = cells[key];
            Require(
                found == (snapshot.OmitsSessionKeys && cell.Session != UInt128.Zero ? default : cell.Version),
                "transactions: no snapshot shows half of one",
                $"{snapshot.Kind} from {snapshot.Invoked} at {revision} has {key} as {found}, and not as {cell.Version}");
            cell.SnapshotInvoked = Later(cell.SnapshotInvoked, snapshot.Invoked);
        }
    }

    private sealed class Cell(string key)
    {
        public string Key => key;

        public KeyVersion Version { get; set; }

        public bool Expires { get; set; }

        public UInt128 Session { get; set; }

        /// <summary>The moment of the key's last change.</summary>
        public TimeSpan WrittenAt { get; set; }

        /// <summary>The latest moment of a request that has read or changed the key.</summary>
        public TimeSpan UsedAt { get; set; }

        public TimeSpan SnapshotInvoked { get; set; }

        public void Remove() => (Version, Expires, Session) = (default, false, UInt128.Zero);
    }
}
