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
/// Late answers are dropped.
/// </summary>
/// <param name="send">Sends a request of a round to the named group, which must answer with a <see cref="MoverAnswer"/>.</param>
internal sealed class MoverRequests(Action<long, string, object> send)
{
    private readonly SortedDictionary<string, object> answers = new(StringComparer.Ordinal);
    private long round;
    private int expected;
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
            var failure = answers.Values
                .Select(outcome => outcome is ReadOutcome read ? new WriteOutcome(read.Error, 0, false, default) : (WriteOutcome)outcome)
                .FirstOrDefault(outcome => outcome.Error is not null);
            if (failure.Error is null && answers.Count < expected)
            {
                break;
            }

            GiveUp();
            (failure.Error is null ? done : () => failed(failure))();
        }

        return round != before;
    }

    public void GiveUp() => (next, round) = (null, round + 1);

    private void Begin((string Group, object Request)[] requests, Action done, Action<WriteOutcome?> failed)
    {
        answers.Clear();
        (next, expected) = ((done, failed), requests.Length);
        foreach (var (group, request) in requests)
        {
            send(round, group, request);
        }
    }
}
