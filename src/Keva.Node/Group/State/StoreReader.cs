using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Group.Expiry;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Node.Group.State;

/// <summary>Serves each read as soon as the state has reached the index that the read needs.</summary>
internal sealed class StoreReader(CheckpointHistory history, KeptMoments moments, LeaderTimeEstimate time, TimeProvider clock)
{
    private readonly PriorityQueue<(ReadKeys Read, IActorRef Reader), long> waitingReads = new();
    private readonly List<(ReadKeys Read, IActorRef Reader)> heldReads = [];
    private readonly ChangesSince changesSince = history.Since;

    public int WaitingCount => waitingReads.Count;

    public void Read(StateMachine state, ReadKeys message, IActorRef reader, bool isLoading)
    {
        if (message.After is { } hold && hold == state.Rounds.Hold)
        {
            heldReads.Add((message, reader));
        }
        else if (message.NotBefore.Value <= state.AppliedIndex && !isLoading)
        {
            Serve(state, message, reader);
        }
        else
        {
            waitingReads.Enqueue((message, reader), message.NotBefore.Value);
        }
    }

    // Drops reads that no client is waiting for any more. Otherwise a node that lags behind for a long time would collect more and more
    // waiting reads.
    public void Forget(ForgetReads message)
    {
        var wanted = waitingReads.UnorderedItems.Where(item => !message.BatchIds.Contains(item.Element.Read.BatchId)).ToArray();
        waitingReads.Clear();
        waitingReads.EnqueueRange(wanted);
        heldReads.RemoveAll(held => message.BatchIds.Contains(held.Read.BatchId));
    }

    public void ServeWaiting(StateMachine state)
    {
        while (waitingReads.TryPeek(out var waiting, out var index) && index <= state.AppliedIndex)
        {
            waitingReads.Dequeue();
            Serve(state, waiting.Read, waiting.Reader);
        }
    }

    /// <summary>Call this when a hold has ended.</summary>
    public void ServeHeld(StateMachine state)
    {
        heldReads.ForEach(held => Serve(state, held.Read, held.Reader));
        heldReads.Clear();
    }

    private void Serve(StateMachine state, ReadKeys message, IActorRef reader)
    {
        var records = new KeyValueRecord[message.Keys.Count];
        for (var i = 0; i < records.Length; i++)
        {
            records[i] = state.TryGet(message.Keys[i].Span, out var record) ? record : default;
        }

        var clockLag = ClockLag(message, state.AppliedTerm);
        reader.Tell(new KeysRead(message.BatchId, records, state.Revision)
        {
            Pages = message.Ranges is { } ranges ? [.. ranges.Select(range => List(state, range, clockLag))] : null,
            Results = message.Transactions is { } reads ? [.. reads.Select(read => state.Read(read, changesSince))] : null,
            Unknown = message.Revisions is { } revisions ? HistoricalReads.Rewind(message.Keys, revisions, records, history.Recent) : null,
            ClockIsBehindBy = clockLag,
            Spaces = state.Spaces,
            Hold = state.Rounds.Hold,
        });
    }

    // The router's notice comes a little later. By then, large writes may have pushed the moment out of the recent changes.
    private ListOutcome List(StateMachine state, KeyRange range, TimeSpan clockLag)
    {
        if (range is { KeepsMoment: true, Revision: > 0 } && range.Revision <= state.Revision)
        {
            moments.Keep(new KeepMoment(range.Prefix, range.Revision, range.After), state.Spaces);
        }

        var page = KeyListing.ListKeys(state, range, clockLag, history.Recent, moments);
        if (range is { KeepsMoment: true, Revision: 0 } && page.Next is not null)
        {
            moments.Keep(new KeepMoment(range.Prefix, page.StoreRevision, range.After), state.Spaces);
        }

        return page;
    }

    private TimeSpan ClockLag(ReadKeys message, long term)
    {
        if (message.ClockIsBehindBy is not { } reportedLag)
        {
            return TimeSpan.Zero;
        }

        var localTime = clock.GetUtcNow();
        return time.NowIn(term, localTime + reportedLag) - localTime;
    }
}
