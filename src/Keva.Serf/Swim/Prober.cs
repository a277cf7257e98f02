namespace Keva.Serf.Swim;

/// <summary>
/// Probes one node in every probe interval (SWIM, section 3.1). The prober first sends the target a ping. If no acknowledgement arrives,
/// the prober asks other nodes to ping the target, and also pings the target itself over TCP. If there is still no answer, the target
/// becomes a suspect. Only one probe runs at a time.
/// </summary>
internal sealed class Prober(ProbeContext context, Random random)
{
    private readonly GossipTiming timing = context.Timing;
    private readonly NodeTable nodes = context.Nodes;
    private int next;
    private Probe? current;
    private bool tickMissed;

    // The nodes to probe before all others. The list stays short: it contains only known nodes, and each only once.
    private readonly List<NodeRecord> urgent = [];

    public long Begun { get; private set; }

    public long Failed { get; private set; }

    public void Start() => context.Timers.Schedule(timing.ProbeInterval * random.NextDouble(), Tick);

    /// <summary>Probes the given node ahead of the normal order. If no probe is running, the probe starts at once.</summary>
    public void ProbeSoon(NodeRecord node)
    {
        if (!urgent.Contains(node))
        {
            urgent.Add(node);
        }

        if (current is null)
        {
            ProbeNext();
        }
    }

    private void Tick()
    {
        context.Timers.Schedule(timing.ProbeInterval, Tick);
        if (current is null)
        {
            ProbeNext();
        }
        else
        {
            tickMissed = true;
        }
    }

    private void ProbeNext()
    {
        while (urgent is [var node, ..])
        {
            urgent.RemoveAt(0);
            if (!node.IsGone)
            {
                StartProbe(node);
                return;
            }
        }

        for (var seen = 0; seen < nodes.Count; seen++)
        {
            if (next >= nodes.Count)
            {
                next = 0;
                ReapDeadNodes();
                nodes.Shuffle();
            }

            var node = nodes.All[next++];
            if (node != context.States.Self && !node.IsGone)
            {
                StartProbe(node);
                return;
            }
        }
    }

    private void StartProbe(NodeRecord node)
    {
        Begun++;
        current = new Probe(context, node, Finish);
        current.Start();
    }

    private void ReapDeadNodes() =>
        nodes.Remove(node =>
            node != context.States.Self && node.IsGone && context.Timers.Now - node.StateChange > timing.GossipToTheDeadTime);

    private void Finish(int awarenessDelta)
    {
        context.Awareness.Apply(awarenessDelta);
        Failed += current!.HasFailed ? 1 : 0;
        current = null;
        if (tickMissed || urgent.Count > 0)
        {
            tickMissed = false;
            ProbeNext();
        }
    }
}
