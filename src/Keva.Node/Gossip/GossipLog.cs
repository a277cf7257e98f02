using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Serf;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Gossip;

/// <summary>Logs the important events of the gossip.</summary>
internal sealed class GossipLog(ILogger logger, string ownName)
{
    private const int MaxRememberedConflicts = 64;

    // The claimant repeats its claim until the dispute is settled. One line in the log is enough.
    private readonly HashSet<(string Name, string Claimant)> conflicts = [];

    public static string DescribeNameLost(string name, NameConflictLost lost) =>
        $"another gossip node is also called '{name}', and "
        + (lost.Answers == 0
            ? "no node knows this one: "
            : $"the other one is known to {lost.Answers - lost.InFavour} of {CountText.Of(lost.Answers, "node")}: ")
        + "give this node another identity, or stop the other node";

    public void Report(SerfOutput output)
    {
        switch (output)
        {
            case MemberChanged { Member: var member } change when !string.Equals(member.Name, ownName, StringComparison.Ordinal):
                Report(change.Kind, member);
                break;
            case NameConflict conflict when IsNew(conflict):
                NodeLog.GossipNameConflict(logger, OneLine.Format(conflict.Name), conflict.Known.ToString(), conflict.Claimant.ToString());
                break;
        }
    }

    public void SeedsJoined(GossipJoinOutcome outcome, bool isNew)
    {
        if (outcome.Contacted == 0 && isNew)
        {
            var first = outcome.Failures[0];
            NodeLog.GossipSeedsSilent(logger, outcome.Failures.Count, first.Address, first.Reason);
        }
    }

    public void Refused(string? reason)
    {
        if (reason is not null)
        {
            NodeLog.GossipRefused(logger, reason);
        }
    }

    public void KeyringNotSaved(string? problem)
    {
        if (problem is not null)
        {
            NodeLog.GossipKeyringNotSaved(logger, problem);
        }
    }

    private bool IsNew(NameConflict conflict)
    {
        if (conflicts.Count == MaxRememberedConflicts)
        {
            conflicts.Clear();
        }

        return conflicts.Add((conflict.Name, conflict.Claimant.ToString()));
    }

    private void Report(MemberEventKind kind, Member member)
    {
        conflicts.Remove((member.Name, member.Address.ToString()));
        var name = OneLine.Format(member.Name);
        var address = member.Address.ToString();
        switch (kind)
        {
            case MemberEventKind.Joined:
                NodeLog.GossipMemberJoined(logger, name, address);
                break;
            case MemberEventKind.Left:
                NodeLog.GossipMemberLeft(logger, name, address);
                break;
            case MemberEventKind.Failed:
                NodeLog.GossipMemberFailed(logger, name, address);
                break;
            case MemberEventKind.Reaped:
                NodeLog.GossipMemberForgotten(logger, name, address);
                break;
        }
    }
}
