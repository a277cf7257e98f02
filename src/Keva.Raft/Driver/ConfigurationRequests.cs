using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Roles;

namespace Keva.Raft.Driver;

/// <summary>
/// Tracks the Raft configuration changes that were requested on this server and are not complete yet. Any server accepts requests, but only
/// the leader can begin a change, and only one at a time. So this server keeps resending each request to the current leader until the
/// change is complete or invalid, or the request times out. A request ends with a refusal only if every attempt was refused.
/// </summary>
internal sealed class ConfigurationRequests(
    RaftCore core,
    RaftOptions options,
    Action<NodeId, RaftMessage> send,
    IMembershipPort? port,
    Func<ConfigurationChange, ChangeVeto?> check)
{
    private readonly SortedDictionary<long, Request> pending = [];

    private int RetryTicks => options.HeartbeatTicks * 2;

    /// <summary>
    /// A request times out after this many ticks. That leaves time for an election, for an earlier change to finish, and for the requested
    /// change.
    /// </summary>
    private int MaxTicks => options.ElectionTicks * 10;

    public bool IsEmpty => pending.Count == 0;

    public void Begin(long requestId, ConfigurationChange change)
    {
        Invariant.Check(!pending.ContainsKey(requestId), "each request has a number of its own");
        Invariant.Check(
            change is { Actors: null, CommandVersion: null, Demote.IsEmpty: true },
            "only the leader itself demotes voters, and changes the decisions about Akka.Cluster and the version of the commands");
        pending[requestId] = new Request(change);
        Attempt(requestId);
    }

    public void Tick()
    {
        foreach (var (id, request) in pending.ToArray())
        {
            if (++request.Ticks >= MaxTicks)
            {
                End(id, request.MayTakeEffect ? ConfigurationRefusal.TimedOut : request.LastRefusal, request.Problem);
            }
            else if (request.Ticks % RetryTicks == 0)
            {
                Attempt(id);
            }
        }
    }

    /// <summary>Called when a different configuration takes effect, or when the current configuration is committed.</summary>
    public void OnConfiguration()
    {
        foreach (var (id, request) in pending.ToArray())
        {
            if (IsComplete(request.Change))
            {
                End(id, ConfigurationRefusal.None, "");
            }
        }
    }

    public void OnForwarded(NodeId from, ForwardChange message)
    {
        // A request of an earlier term may have waited in a queue for any time.
        var problem = "";
        var isComplete = false;
        var refusal = message.Term == core.Term
            ? BeginLocally(message.Change, out problem, out isComplete)
            : ConfigurationRefusal.NotLeader;
        send(from, new ForwardChangeAnswer(core.Term, message.RequestId, refusal, problem, isComplete));
    }

    public void OnAnswer(ForwardChangeAnswer message)
    {
        if (pending.TryGetValue(message.RequestId, out var request))
        {
            request.Unanswered--;
            OnOutcome(message.RequestId, message.Refusal, message.Problem, message.IsComplete);
        }
    }

    private void Attempt(long id)
    {
        var request = pending[id];
        if (core.Role == RoleKind.Leader)
        {
            OnOutcome(id, BeginLocally(request.Change, out var problem, out var isComplete), problem, isComplete);
        }
        else if (core.Leader.IsNone)
        {
            OnOutcome(id, ConfigurationRefusal.NotLeader, "", isComplete: false);
        }
        else
        {
            request.Unanswered++;
            send(core.Leader, new ForwardChange(core.Term, id, request.Change));
        }
    }

    // If the committed configuration already contains the change, the request is a duplicate. It succeeds without a new log entry.
    private ConfigurationRefusal BeginLocally(ConfigurationChange change, out string problem, out bool isComplete)
    {
        problem = "";
        isComplete = core.Role == RoleKind.Leader && IsComplete(change);
        if (isComplete)
        {
            return ConfigurationRefusal.None;
        }

        // While a change is in progress, it may be an earlier attempt of this very request. A veto would then be a false refusal.
        if (core is { Role: RoleKind.Leader, IsConfigurationCommitted: true, Configuration.IsJoint: false } && check(change) is { } veto)
        {
            problem = veto.Problem;
            return veto.Refusal;
        }

        return core.ChangeConfiguration(change, out problem);
    }

    private void OnOutcome(long id, ConfigurationRefusal refusal, string problem, bool isComplete)
    {
        var request = pending[id];
        request.LastRefusal = refusal;
        request.Problem = problem;
        request.HasBegun |= refusal == ConfigurationRefusal.None;
        if (isComplete || (refusal == ConfigurationRefusal.Invalid && !request.MayTakeEffect))
        {
            End(id, refusal, problem);
        }
    }

    private bool IsComplete(ConfigurationChange change) => core.IsConfigurationCommitted && change.IsIn(core.Configuration);

    private void End(long id, ConfigurationRefusal refusal, string problem)
    {
        pending.Remove(id);
        port?.ChangeEnded(id, refusal, problem);
    }

    private sealed class Request(ConfigurationChange change)
    {
        public ConfigurationChange Change { get; } = change;

        public int Ticks { get; set; }

        public ConfigurationRefusal LastRefusal { get; set; }

        public string Problem { get; set; } = "";

        /// <summary>Whether a leader has appended the change. A later leader may commit that entry, whatever happens in between.</summary>
        public bool HasBegun { get; set; }

        /// <summary>How many forwarded attempts have no answer yet.</summary>
        public int Unanswered { get; set; }

        public bool MayTakeEffect => HasBegun || Unanswered > 0;
    }
}
