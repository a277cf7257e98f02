using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store.Layouts;

namespace Keva.Simulator.Faults;

/// <summary>
/// Sends the requests of those who have missed a step of a move: a former mover, a node with an old layout, and a watcher that was away.
/// Random delays seldom hold a request back for long enough.
/// </summary>
internal sealed class StaleMoveRequests(SimulatedCluster cluster, MovePlan plan, MoveRules rules, SeededRandom random)
{
    private readonly MoveClient client = new(cluster, plan, rules, random.Fork());

    private bool IsResting => cluster is { IsHealed: true, MoveScenarios.IsRunning: false };

    private SimulatedProcess? AnyProcess => IsResting ? null : random.Pick(cluster.Machines).Process;

    public void On(MoveStep step)
    {
        // With small limits, these repetitions can keep a leader too busy for the mover. So they end with the faults.
        if (!cluster.IsHealed && step.Point != MoveFaultPoint.KeysAreWantedElsewhere && random.Chance(0.2))
        {
            var late = new ClientWrite(step.Change.ToTransaction(), WriteRouting.Forward);
            cluster.After(
                random.Spread(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(10)),
                () => AnyProcess?.SendToGroup(step.Group, late, static _ => { }));
        }

        if (step is { Point: MoveFaultPoint.SliceIsSwitched, Slice: { } slice }
            && MovingKeys.Under("").Where(key => slice.Keys.Contains(MovingKeys.Bytes(key))).ToArray() is { Length: > 0 } keys)
        {
            var key = random.Pick(keys);
            cluster.After(TimeSpan.Zero, () => ChangeAndAskLate(slice, key));
        }
    }

    private void ChangeAndAskLate(Slice slice, int key)
    {
        var name = slice.From.OwnerOf(MovingKeys.Bytes(key));
        var oldGroup = name.Length == 0 ? 0 : cluster.Rules.Spaces.Table.Named(name)?.Group;
        var lastChange = rules.LastChangeOf(key);
        if (IsResting || oldGroup is not { } group)
        {
            return;
        }

        client.Set(random.Pick(cluster.Machines), key, _ =>
        {
            Read(group, key);
            List(group, slice, key);
            Watch(key, since: Math.Max(lastChange - 1, 0));
        });
    }

    private void Read(uint group, int key)
    {
        var began = rules.Now;
        Ask(group, new ClientRead(MovingKeys.Bytes(key), ReadConsistency.Linearizable), reply =>
        {
            if (reply is ReadOutcome { Error: null } read)
            {
                rules.OnRead(began, key, ClientValue.Read(read.Value.Span), read.Found ? read.ModRevision : 0, "read");
            }
        });
    }

    private void List(uint group, Slice slice, int key)
    {
        var began = rules.Now;
        var range = new KeyRange { Within = new HomeRange(slice.Keys, slice.From), WithValues = true, Limit = 1000 };
        Ask(group, new ClientListing(range, ReadConsistency.Linearizable), reply =>
        {
            if (reply is ListOutcome { Error: null, Next: null } page)
            {
                var listed = page.Keys.FirstOrDefault(one => MovingKeys.IndexOf(one.Key.Span) == key);
                rules.OnRead(began, key, ClientValue.Read(listed.Value.Span), listed.ModRevision, "list");
            }
        });
    }

    private void Watch(int key, long since) => AnyProcess?.TryCall(
        store => store.WatchKeyAsync(MovingKeys.Bytes(key), since, CancellationToken.None),
        watch => cluster.After(TimeSpan.Zero, () => OnWatchBegun(watch, key, since)));

    private void OnWatchBegun(KeyWatch watch, int key, long since)
    {
        using (watch)
        {
            if (watch is { Error: null, Missed: var missed } && missed.Revision > since)
            {
                var heard = missed.Changes.Where(change => change.Revision > since && change.Revision <= missed.Revision);
                rules.OnWatched(key, since, missed.Revision, [.. heard.Select(change => (change.Revision, change.Kind))]);
            }
        }
    }

    private void Ask(uint group, object request, Action<object> onAnswer) =>
        AnyProcess?.SendToGroup(group, request, reply => cluster.After(TimeSpan.Zero, () => onAnswer(reply)));
}
