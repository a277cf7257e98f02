using Keva.Client;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Spreads the requests of all clients over the nodes, and notices when a node fails. Each node gets at most an equal share of the requests
/// in flight, so a hung node cannot block all clients. A failed node still gets a request from time to time, so that the run notices when
/// the node recovers.
/// </summary>
/// <param name="clients">The number of clients, and thus of concurrent requests.</param>
/// <param name="clock">The clock of the run.</param>
internal sealed class NodeBalancer(int clients, TimeProvider clock)
{
    // A follower refuses requests while the cluster elects a leader. The follower counts as failed only if the refusals continue.
    private static readonly TimeSpan MaxRefusal = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private const int MaxLeaders = 16;

    private readonly Lock gate = new();

    // Each Raft group has its own pauses, so that the writes to one group do not hide a pause of another group.
    private readonly Dictionary<VerifiedGroup, WritePauses> pauses = [];
    private readonly OutageLog failures = new(clock.TimestampFrequency);
    private readonly List<(string? Name, long Since)> leaders = [];
    private VerifiedNode[] nodes = [];

    /// <summary>Called when a node fails and when it recovers.</summary>
    public required Action<NodeOutage> Changed { private get; init; }

    public IReadOnlyList<VerifiedNode> Nodes => nodes;

    /// <summary>The nodes that currently serve requests.</summary>
    public IReadOnlyList<VerifiedNode> Serving
    {
        get
        {
            lock (gate)
            {
                return [.. nodes.Where(node => !node.IsDown)];
            }
        }
    }

    /// <summary>
    /// Records a change of the members or of the leader. For a known member, pass the same <see cref="VerifiedNode"/> as in earlier calls.
    /// </summary>
    public void Update(IReadOnlyList<VerifiedNode> members, string? leader)
    {
        lock (gate)
        {
            nodes = [.. members];
            if (leaders.Count == 0 || leaders[^1].Name != leader)
            {
                leaders.Add((leader, clock.GetTimestamp()));
                leaders.RemoveRange(0, Math.Max(0, leaders.Count - MaxLeaders));
            }
        }
    }

    /// <summary>Chooses a node for a request; null if each node already has its share of the requests in flight.</summary>
    public VerifiedNode? TryTake(Random random, VerifiedGroup group, bool isWrite)
    {
        lock (gate)
        {
            var now = clock.GetTimestamp();
            var serving = Math.Max(1, nodes.Count(node => !node.IsDown));
            var share = (clients + serving - 1) / serving;
            var free = nodes.Where(node => node.IsDown ? node.InFlight == 0 && node.RetryAt <= now : node.InFlight < share).ToArray();
            if (free.Length == 0)
            {
                return null;
            }

            var node = free[random.Next(free.Length)];
            node.InFlight++;
            if (isWrite)
            {
                pauses.TryAdd(group, new WritePauses());
                pauses[group].Begin(now);
            }

            return node;
        }
    }

    /// <summary>Records the outcome of a request.</summary>
    /// <param name="node">The node from <see cref="TryTake"/>.</param>
    /// <param name="group">The Raft group of the key.</param>
    /// <param name="began">When the request was sent.</param>
    /// <param name="isWrite">Whether it was a write.</param>
    /// <param name="failure">Why it failed; null if it was answered.</param>
    public void Return(VerifiedNode node, VerifiedGroup group, long began, bool isWrite, KevaException? failure)
    {
        NodeOutage? changed;
        lock (gate)
        {
            var now = clock.GetTimestamp();
            node.InFlight--;
            if (isWrite && pauses[group].End(now, isAcknowledged: failure is null) is { } pause)
            {
                failures.Add(pause);
            }

            // A healthy node returns errors for a space without a leader. These errors do not show that the node has failed.
            changed = failure switch
            {
                null => OnAnswer(node, began, now),
                _ when group.Space is null || failure.Code == KevaException.NoAnswer => OnFailure(node, began, now, failure),
                _ => null,
            };
        }

        if (changed is not null)
        {
            Changed(changed);
        }
    }

    /// <summary>Returns all failures so far. To be called when all clients have ended.</summary>
    public OutageLog Close()
    {
        lock (gate)
        {
            var now = clock.GetTimestamp();
            foreach (var pause in pauses.Values.Select(each => each.Unfinished(now)).OfType<WritePause>())
            {
                failures.AddUnfinished(pause);
            }

            return failures;
        }
    }

    private static NodeOutage? OnAnswer(VerifiedNode node, long began, long now)
    {
        node.HasServed = true;
        if (began < node.FailingSince)
        {
            // This request was sent before the node began to fail, so its answer does not show that the node has recovered.
            return null;
        }

        var ended = node.Failure;
        node.Failure = null;
        node.FailingSince = null;
        if (ended is not null)
        {
            ended.Ended = now;
        }

        return ended;
    }

    private NodeOutage? OnFailure(VerifiedNode node, long began, long now, KevaException failure)
    {
        node.FailingSince ??= began;
        node.RetryAt = now + (long)(RetryInterval.TotalSeconds * clock.TimestampFrequency);
        var isSilent = failure.Code == KevaException.NoAnswer;
        if (!node.HasServed
            || node.Failure is not null
            || (!isSilent && clock.GetElapsedTime(node.FailingSince.Value, now) < MaxRefusal))
        {
            return null;
        }

        node.Failure = new NodeOutage(
            node.Name, LeaderAt(node.FailingSince.Value) == node.Name, ReasonOf(failure), node.FailingSince.Value);
        failures.Add(node.Failure);
        return node.Failure;
    }

    /// <summary>
    /// Returns the reason for a failed request, without the node's address, because the output already shows the name of the node.
    /// </summary>
    private static string ReasonOf(KevaException failure) => failure switch
    {
        { Code: KevaException.NoAnswer, InnerException: OperationCanceledException { InnerException: TimeoutException } } =>
            "it takes no connection",
        { Code: KevaException.NoAnswer, InnerException: OperationCanceledException } => "it takes requests, but does not answer",
        { Code: KevaException.NoAnswer, InnerException: { } cause } => cause.GetBaseException().Message.TrimEnd('.'),

        // The message of such a refusal has advice for the caller of a single request, which does not fit into the report.
        { IsTransient: true, Status: > 0, Code.Length: > 0 } => $"it answers {failure.Code}",
        _ => failure.Message.TrimEnd('.'),
    };

    private string? LeaderAt(long moment) => leaders.LastOrDefault(leader => leader.Since <= moment).Name;
}
