using Keva.Node.Base.Text;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Group.Consensus;

/// <summary>Remembers why each former voter is a learner now, as far as this node has seen the change in its log.</summary>
internal sealed class LostVotes
{
    private readonly Dictionary<NodeId, string> explanations = [];
    private ClusterConfiguration before = ClusterConfiguration.Empty;

    /// <summary>A sentence for operators; null unless this node has seen the learner lose its vote.</summary>
    public string? Explain(NodeId member) => explanations.GetValueOrDefault(member);

    /// <param name="previous">The configuration before <paramref name="now"/> in the log. The last call may have seen an older one.</param>
    public void Observe(ClusterConfiguration now, ClusterConfiguration previous)
    {
        if (now.IsJoint || ReferenceEquals(now, before))
        {
            return;
        }

        var successors = now.Voters.Except(previous.OutgoingVoters).Select(NameOf).Order(StringComparer.Ordinal).ToArray();
        foreach (var outdated in explanations.Keys.Except(now.Learners).ToArray())
        {
            explanations.Remove(outdated);
        }

        foreach (var demoted in now.Learners.Where(before.IsVoter))
        {
            explanations[demoted] = successors.Length > 0 && previous.OutgoingVoters.Contains(demoted)
                ? $"{NameOf(demoted)} was stopping, silent or only a stand-in, so its vote went to {NameList.Join(successors, "or")}"
                : $"{NameOf(demoted)} was stopping, leaving or silent, so it gave up its vote";
        }

        before = now;

        string NameOf(NodeId id) => now.Find(id)!.Name;
    }
}
