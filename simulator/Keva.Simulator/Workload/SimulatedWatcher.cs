using System.Threading.Channels;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Simulator.World;

namespace Keva.Simulator.Workload;

/// <summary>A client that watches all keys. It changes from node to node, and continues from the last known revision.</summary>
internal sealed class SimulatedWatcher(SimulatedCluster cluster, SeededRandom random)
{
    private long? known;
    private int position;
    private int connection;

    public void Start() => cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)), Connect);

    private void Connect()
    {
        var current = ++connection;
        if (random.Pick(cluster.Machines).Process is not { Gateway: { } gateway } process)
        {
            Start();
            return;
        }

        // If the channel is small, the node sometimes ends the watch because the client reads too slowly.
        var channel = Channel.CreateBounded<KeyChanges>(random.Between(1, 100));
        gateway.Tell(
            new WatchKeys(default, known, channel.Writer), new ReplyRef(reply => OnAnswer((KeysWatched)reply, channel.Reader, current)));
        cluster.WhenEnded(process, () => Reconnect(current));
        cluster.After(random.Spread(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10)), () =>
        {
            if (current == connection)
            {
                gateway.Tell(new UnwatchKeys(default, channel.Writer), Akka.Actor.ActorRefs.NoSender);
                Reconnect(current);
            }
        });
    }

    private void Reconnect(int current)
    {
        if (current == connection)
        {
            connection++;
            Start();
        }
    }

    private void OnAnswer(KeysWatched answer, ChannelReader<KeyChanges> changes, int current)
    {
        if (current != connection)
        {
            return;
        }

        if (answer.Missed is not { } missed)
        {
            // The history was compacted. A real client would list the keys again. This one continues from the next revision that it hears
            // of.
            known = answer.Failure!.Error == KevaError.Compacted ? null : known;
            Reconnect(current);
            return;
        }

        if (known is null)
        {
            known = missed.Revision;
            position = cluster.Rules.Watches.PositionAfter(missed.Revision);
        }

        Receive(missed);
        Read(changes, current);
    }

    private void Read(ChannelReader<KeyChanges> changes, int current)
    {
        if (current != connection)
        {
            return;
        }

        while (changes.TryRead(out var next))
        {
            Receive(next);
        }

        if (changes.Completion.IsCompleted)
        {
            Reconnect(current);
        }
        else
        {
            cluster.After(random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(100)), () => Read(changes, current));
        }
    }

    private void Receive(KeyChanges next) => cluster.Guard(() =>
    {
        foreach (var change in next.Changes.Where(change => change.Revision > known))
        {
            cluster.Rules.Watches.OnReceived(change, position++);
        }

        known = Math.Max(known!.Value, next.Revision);
        cluster.Rules.Watches.OnComplete(next.Revision, position);
    });
}
