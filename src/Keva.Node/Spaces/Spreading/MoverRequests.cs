using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;

namespace Keva.Node.Spaces.Spreading;

/// <summary>A group has answered a request of the mover.</summary>
/// <param name="Outcome">A <see cref="WriteOutcome"/> or a <see cref="ReadOutcome"/>.</param>
internal sealed record MoverAnswer(long Round, string Group, object Outcome);

/// <summary>
/// The mover's requests go out in rounds, at most one to each group. A round ends when all groups have answered, or at its first error.
/// Only <see cref="KevaError.Busy"/> is retried, as long as some requests of the round get through. Late answers are dropped.
/// </summary>
/// <param name="send">Sends a request of a round to the named group, which must answer with a <see cref="MoverAnswer"/>.</param>
internal sealed class MoverRequests(Action<long, string, object> send)
{
    private readonly SortedDictionary<string, object> answers = new(StringComparer.Ordinal);
    private long round;
    private (string Group, object Request)[] requests = [];
    private int lastSent;
    private (Action Done, Action<WriteOutcome?> Failed)? next;

    public bool IsWaiting => next is not null;

    public void Write(
        IEnumerable<(string Group, LayoutChange Change)> changes,
        Action<IReadOnlyDictionary<string, TransactionResult>> done,
        Action<WriteOutcome?> failed) => Begin(
        [.. changes.Select(one => (one.Group, (object)new ClientWrite(one.Change.ToTransaction(), WriteRouting.Forward)))],
        () => done(answers.ToDictionary(one => one.Key, one => ((WriteOutcome)one.Value).Transaction!, StringComparer.Ordinal)),
        failed);

    /// <summary>Writes to group 0.</summary>
    public void Write(Transaction transaction, Action<WriteOutcome?> failed) =>
        Begin([("", new ClientWrite(transaction, WriteRouting.Forward))], () => { }, failed);

    /// <summary>Groups without a layout are left out of the result.</summary>
    public void ReadLayouts(IEnumerable<Space> groups, Action<IReadOnlyList<Layout>> done, Action<WriteOutcome?> failed) => Begin(
        [.. groups.Select(group => (group.Name, (object)new ClientRead(SystemKeys.Layout, ReadConsistency.Linearizable)))],
        () => done([.. answers.Values.Select(read => LayoutCodec.DecodeRecord(((ReadOutcome)read).Value)?.Layout).OfType<Layout>()]),
        failed);

    public void OnAnswer(MoverAnswer answer)
    {
        if (answer.Round == round)
        {
            answers[answer.Group] = answer.Outcome;
        }
    }

    /// <summary>If the round has ended, runs what follows it. Returns whether a round has ended.</summary>
    public bool Proceed()
    {
        var before = round;
        while (next is var (done, failed))
        {
            var outcomes = answers.Values.Select(AsWrite).ToArray();
            var failure = outcomes.FirstOrDefault(outcome => outcome.Error is { Error: not KevaError.Busy });
            if (failure.Error is null && (answers.Count < requests.Length || SendRefusedAgain()))
            {
                break;
            }

            failure = failure.Error is null ? outcomes.FirstOrDefault(outcome => outcome.Error is not null) : failure;
            GiveUp();
            (failure.Error is null ? done : () => failed(failure))();
        }

        return round != before;
    }

    public void GiveUp() => (next, requests, round) = (null, [], round + 1);

    private static WriteOutcome AsWrite(object outcome) =>
        outcome is ReadOutcome read ? new WriteOutcome(read.Error, 0, false, default) : (WriteOutcome)outcome;

    private void Begin((string Group, object Request)[] all, Action done, Action<WriteOutcome?> failed)
    {
        answers.Clear();
        (next, requests) = ((done, failed), all);
        Send(all);
    }

    // The requests of a round may together exceed the node's limit for waiting bytes. A new round would then fail in the same way.
    private bool SendRefusedAgain()
    {
        var refused = requests.Where(one => AsWrite(answers[one.Group]).Error is not null).ToArray();
        if (refused.Length == 0 || refused.Length == lastSent)
        {
            return false;
        }

        Send(refused);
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
