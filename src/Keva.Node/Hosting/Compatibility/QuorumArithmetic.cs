using System.Globalization;

namespace Keva.Node.Gateway;

/// <summary>Counts the voters of group 0, for programs written against release 1fd2c0e.</summary>
/// <param name="Voters">The number of voters.</param>
/// <param name="Up">The number of voters that answer.</param>
[Obsolete("Read the health of the cluster from GET /v1/cluster. It also knows about voters that answer but cannot write.")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct QuorumArithmetic(int Voters, int Up)
{
    /// <summary>The number of votes that a decision needs.</summary>
    public int Majority => (Voters / 2) + 1;

    /// <summary>How many more voters may fail; negative if there is no majority now.</summary>
    public int Spare => Up - Majority;

    public static QuorumArithmetic Of(ClusterView view) => Of(view.Members);

    /// <summary>The counts after the member has been removed.</summary>
    public static QuorumArithmetic Without(ClusterView view, MemberView member) => Of(view.Members.Where(other => other.Id != member.Id));

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Up} of {Voters} voters answer, {Majority} are needed");

    private static QuorumArithmetic Of(IEnumerable<MemberView> members)
    {
        var voters = members.Where(member => member.Role is MemberRole.Leader or MemberRole.Voter).ToArray();
        return new QuorumArithmetic(voters.Length, voters.Count(member => member.Status == MemberStatus.Up));
    }
}
