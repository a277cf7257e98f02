using Keva.Node.Gateway;

namespace Keva.Node.Contracts;

/// <summary>The words for a member's role and status in JSON and in metrics.</summary>
internal static class MemberLabels
{
    public static string Of(MemberRole role) => role switch
    {
        MemberRole.Leader => "leader",
        MemberRole.Voter => "voter",
        MemberRole.Learner => "learner",
        _ => throw new ArgumentOutOfRangeException(nameof(role), role, "a role without a name"),
    };

    public static string Of(MemberStatus status) => status switch
    {
        MemberStatus.Up => "up",
        MemberStatus.Failed => "failed",
        MemberStatus.Joining => "joining",
        MemberStatus.Leaving => "leaving",
        MemberStatus.Left => "left",
        _ => throw new ArgumentOutOfRangeException(nameof(status), status, "a status without a name"),
    };
}
