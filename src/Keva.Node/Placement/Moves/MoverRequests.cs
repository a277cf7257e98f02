using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Placement.Counters;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Moves;

/// <summary>A group has answered a request of the mover.</summary>
/// <param name="Outcome">A <see cref="WriteOutcome"/> or a <see cref="ReadOutcome"/>.</param>
internal sealed record MoverAnswer(long Round, string Group, object Outcome);

/// <summary>
/// The mover's requests go out in rounds, at most one to each group. A round ends when all groups have answered, or at its first error.
/// Only a busy group or a hold is retried: at once if some requests of the round got through, and otherwise after a pause. Late
/// answers are dropped.
/// </summary>
/// <param name="send">Sends a request of a round to the named group, which must answer with a <see cref="MoverAnswer"/>.</param>
internal sealed class MoverRequests(Action<long, string, object> send)
{
    // Keys may be closed during a round, so the pauses are few and short.
    private const int MaxRetries = 3;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan HeldDelay = TimeSpan.FromMilliseconds(5);

    private readonly SortedDictionary<string, object> answers = new(StringComparer.Ordinal);
    private long round;
    private (string Group, object Request)[] requests = [];
    private int lastSent;
    private int retries;
    private (Action Done, Action<WriteOutcome?> Failed)? next;

    public bool IsWaiting => next is not null;

    /// <summary>When <see cref="Proceed"/> sends the refused requests again; null if the round does not pause.</summary>
    public TimeSpan? RetryAt { get; private set; }

    public void Write(
        IEnumerable<(string Group, LayoutChange Change)> changes,
        Action<IReadOnlyDictionary<string, TransactionResult>> done,
        Action<WriteOutcome?> failed) => Begin(
        [.. changes.Select(one => (one.Group, (object)new ClientWrite(one.Change.ToTransaction(), WriteRouting.Forward)))],
        () => done(answers.ToDictionary(one => one.Key, one => ((WriteOutcome)one.Value).Transaction!, StringComparer.Ordinal)),
        failed);

    /// <summary>Writes to group 0.</summary>
    public void Write(Transaction transaction, Action<WriteOutcome?> failed) =>
        Begin([(RaftGroup.MainName, new ClientWrite(transaction, WriteRouting.Forward))], () => { }, failed);

    /// <summary>Groups without a layout are left out of the result.</summary>
    public void ReadLayouts(IEnumerable<Space> groups, Action<IReadOnlyList<Layout>> done, Action<WriteOutcome?> failed) => Begin(
        [.. groups.Select(group => (group.Name, (object)new ClientRead(SystemKeys.Layout, ReadConsistency.Linearizable)))],
        () => done([.. answers.Values.Select(read => LayoutCodec.DecodeRecord(((ReadOutcome)read).Value)?.Layout).OfType<Layout>()]),
        failed);

    public void ReadCounter(Action<GroupCounter> done, Action<WriteOutcome?> failed) => Begin(
        [(RaftGroup.MainName, new ClientRead(SystemKeys.Spaces, ReadConsistency.Linearizable))],
        () => done(GroupCounter.Of((ReadOutcome)answers[""])),
        failed);

    public void OnAnswer(MoverAnswer answer)
    {
        if (answer.Round == round)
        {
            answers[answer.Group] = answer.Outcome;
        }
    }

    /// <summary>If the round has ended, runs what follows it. Returns whether a round has ended.</summary>
    public bool Proceed(TimeSpan now)
    {
        var before = round;
        while (next is var (done, failed))
        {
            var outcomes = answers.Values.Select(AsWrite).ToArray();
            var failure = outcomes.FirstOrDefault(outcome => outcome.Error is { Error: not KevaError.Busy, IsHeld: false });
            if (failure.Error is null && (answers.Count < requests.Length || RetryRefused(now)))
            {
                break;
            }

            failure = failure.Error is null ? outcomes.FirstOrDefault(outcome => outcome.Error is not null) : failure;
            GiveUp();
            (failure.Error is null ? done : () => failed(failure))();
        }

        return round != before;
    }

    public void GiveUp()
    {
        next = null;
        requests = [];
        round = round + 1;
        RetryAt = null;
    }

    private static WriteOutcome AsWrite(object outcome) =>
        outcome is ReadOutcome read ? WriteOutcome.Failed(read.Error) : (WriteOutcome)outcome;

    private void Begin((string Group, object Request)[] all, Action done, Action<WriteOutcome?> failed)
    {
        answers.Clear();
        next = (done, failed);
        requests = all;
        retries = 0;
        Send(all);
    }

    // The requests of a round may together exceed the node's limit for waiting bytes. A new round would then fail in the same way. Also,
    // a failed round abandons its slice. Without the pauses, a slice of many rounds would never enter a group that is busy now and then.
    private bool RetryRefused(TimeSpan now)
    {
        var refused = requests.Where(one => AsWrite(answers[one.Group]).Error is not null).ToArray();
        if (refused.Length == 0)
        {
            return false;
        }

        if (refused.Length == lastSent && RetryAt is null)
        {
            // A hold ends within a few commits, and the mover's own timeout bounds the wait.
            var isHeld = refused.All(one => AsWrite(answers[one.Group]).Error!.IsHeld);
            RetryAt = now + (isHeld ? HeldDelay : RetryDelay);
            return isHeld || ++retries <= MaxRetries;
        }

        if (RetryAt is null || now >= RetryAt)
        {
            RetryAt = null;
            Send(refused);
        }

        return true;
    }

    private void Send((string Group, object Request)[] some)
    {
        lastSent = some.Length;
        foreach (var (group, request) in some)
        {
            answers.Remove(group);
            send(round, group, request);
        }
    }
}
