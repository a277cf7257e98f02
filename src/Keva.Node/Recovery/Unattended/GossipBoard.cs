using System.Threading.Channels;
using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gossip;
using Keva.Serf;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Lets nodes read each other's short notes through gossip queries, which need neither a leader nor a token.</summary>
internal sealed class GossipBoard(IReadOnlyActorRegistry actors, TimeProvider clock)
{
    /// <summary>A longer note does not fit into the answer to a query.</summary>
    public const int MaxNoteBytes = 900;

    public static readonly TimeSpan QueryTime = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan ActorTimeout = TimeSpan.FromSeconds(5);

    private IActorRef Gossip => actors.Get<SerfActor>();

    /// <param name="note">Null to withdraw this node's note.</param>
    public void Post(string topic, byte[]? note) => Gossip.Tell(new SetQueryAnswer(topic, note));

    /// <summary>Asks all nodes for their notes. Call the result after <see cref="QueryTime"/>, to get the answers.</summary>
    public async Task<Func<List<QueryAnswer>>> AskAsync(string topic)
    {
        // Each member answers once, so the channel needs no limit.
        var progress = Channel.CreateUnbounded<QueryProgress>();
        var query = new StartQuery(topic, Payload: default, new QueryParameters { Timeout = QueryTime }, progress.Writer);
        await Gossip.AskWithinAsync<GossipDone>(query, ActorTimeout, clock);
        return () => Drain(progress);
    }

    /// <summary>The nodes that gossip calls alive.</summary>
    public async Task<GossipPeer[]> ListPeersAsync()
    {
        var pool = await Gossip.AskWithinAsync<GossipView>(GetGossipView.Instance, ActorTimeout, clock);
        return [.. (pool?.Members ?? []).Select(MemberTags.Read).OfType<GossipPeer>().Where(peer => peer.Status == MemberStatus.Alive)];
    }

    private static List<QueryAnswer> Drain(Channel<QueryProgress> progress)
    {
        progress.Writer.TryComplete();
        List<QueryAnswer> answers = [];
        while (progress.Reader.TryRead(out var item))
        {
            if (item is QueryAnswer answer)
            {
                answers.Add(answer);
            }
        }

        return answers;
    }
}
