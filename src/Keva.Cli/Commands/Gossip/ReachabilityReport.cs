using System.Globalization;
using System.Text;
using Keva.Api;
using Keva.Cli.Outputs;

namespace Keva.Cli.Commands.Gossip;

/// <summary>
/// Compares the live members with those that answered, and explains the result with the same wording as <c>serf reachability</c>.
/// </summary>
internal sealed class ReachabilityReport(IReadOnlyList<GossipMemberModel> members)
{
    private const string Hints = """

        Troubleshooting tips:
        * Ensure that the bind addr:port is accessible by all other nodes
        * If an advertise address is set, ensure it routes to the bind address
        * Check that no nodes are behind a NAT
        * If nodes are behind firewalls or iptables, check that Serf traffic is permitted (UDP and TCP)
        * Verify networking equipment is functional
        """;

    private readonly SortedSet<string> live = new(
        members.Where(member => member.IsAlive).Select(member => member.Name), StringComparer.Ordinal);
    private readonly SortedSet<string> answered = new(StringComparer.Ordinal);
    private int acknowledgements;

    public string Heading => string.Create(CultureInfo.InvariantCulture, $"Total members: {members.Count}, live members: {live.Count}");

    public bool IsSuccess => acknowledgements == live.Count && acknowledgements == answered.Count;

    private IEnumerable<string> Missing => live.Where(name => !answered.Contains(name));

    private IEnumerable<string> Unexpected => answered.Where(name => !live.Contains(name));

    public IEnumerable<string> Acknowledge(string from, bool isVerbose)
    {
        acknowledgements++;
        var isFirst = answered.Add(from);
        return (isVerbose ? new[] { $"\tAck from '{from}'" } : []).Concat(isFirst ? [] : [$"Duplicate response from '{from}'"]);
    }

    /// <param name="times">
    /// How long the whole test took, and when the last answer arrived; null to leave these times out of the text.
    /// </param>
    public string Conclusion((TimeSpan Total, TimeSpan Last)? times)
    {
        var text = new StringBuilder();
        if (times is var (total, last))
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"Query time: {total.TotalSeconds:0.00} sec, time to last response: {last.TotalSeconds:0.00} sec\n");
        }

        if (acknowledgements > answered.Count)
        {
            text.Append("Duplicate responses means there is a misconfiguration. Verify that node names are unique.\n");
        }

        if (acknowledgements == live.Count)
        {
            return text.Append("Successfully contacted all live nodes").ToString();
        }

        var isMore = acknowledgements > live.Count;
        text.Append(isMore
            ? "Received more acks than live nodes! Acks from non-live nodes:\n"
            : "Received less acks than live nodes! Missing acks from:\n");
        foreach (var name in isMore ? Unexpected : Missing)
        {
            text.Append('\t').Append(name).Append('\n');
        }

        text.Append(isMore
            ? "This could mean Serf is detecting false-failures due to a misconfiguration or network issue.\n"
            : "This could mean Serf gossip packets are being lost due to a misconfiguration or network issue.\n");
        return text.Append(Hints).ToString();
    }

    public ReachabilityOutput ToOutput() => new(
        Members: members.Count,
        Live: live,
        Acks: answered,
        Missing: Missing,
        Unexpected: Unexpected,
        Duplicates: acknowledgements - answered.Count,
        Reachable: IsSuccess);
}
