using Keva.Node.Group.FailureDetection;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Quarantines;

/// <summary>Connects one Raft group to the <see cref="NodeQuarantine"/>. In group 0, it also exchanges notices with other nodes.</summary>
internal sealed class QuarantineMonitor(NodeQuarantine node, GroupId group, RaftCore core)
{
    private readonly SortedDictionary<NodeId, (Quarantine Verdict, TimeSpan At)> notices = [];
    private TimeSpan nextNotice;

    /// <summary>Passes a verdict from the group to the node, or from the node to the group. Returns whether there was one.</summary>
    public bool ShareVerdict()
    {
        switch (core.Quarantine, node.Current)
        {
            case ({ } reason, null):
                node.Enter(Quarantine.For(reason), group);
                return true;
            case (null, { } verdict):
                core.EnterQuarantine(verdict.Reason);
                return true;
            default:
                return false;
        }
    }

    public void OnNotice(NodeId from, QuarantineNotice notice, TimeSpan now) => notices[from] = (Quarantine.For(notice.Reason), now);

    public void Check(IEnumerable<NodeId> peers, TimeSpan now, Action<NodeId, RaftMessage> send)
    {
        node.Commits.Note(group, core.Log.IdAt(LogIndex.Min(core.Log.CommitIndex, core.Log.DurableIndex)));
        if (group != GroupId.Zero)
        {
            return;
        }

        node.Commits.SaveChanges();
        if (node.Current is { } verdict && now >= nextNotice)
        {
            nextNotice = now + (HealthMonitor.ReportInterval / 2);
            node.SaveVerdict();
            foreach (var peer in peers)
            {
                send(peer, new QuarantineNotice(verdict.Reason));
            }
        }
    }

    /// <summary>Marks the members that are in quarantine.</summary>
    public ClusterHealth AddTo(ClusterHealth health, TimeSpan now)
    {
        // A notice holds while its sender stays silent. Otherwise status would advise starting a stopped node with its directory.
        foreach (var (id, _) in notices.Where(notice => now - notice.Value.At > HealthMonitor.ReportLifetime).ToArray())
        {
            if (health.Members.FirstOrDefault(member => member.Id == id) is not { Standing: MemberStanding.Silent })
            {
                notices.Remove(id);
            }
        }

        return notices.Count == 0 && node.Current is null && core.Contradictions == 0
            ? health
            : health.WithMembers(member => member.In(VerdictOn(member.Id)));
    }

    private Quarantine? VerdictOn(NodeId member)
    {
        if (member == core.Self)
        {
            return node.Current;
        }

        // The leader may find another history before the follower has its verdict.
        return notices.GetValueOrDefault(member).Verdict
            ?? (core.FollowersWithOtherHistory.Contains(member) ? Quarantine.For(QuarantineReason.HistoryDiffers) : null);
    }
}
