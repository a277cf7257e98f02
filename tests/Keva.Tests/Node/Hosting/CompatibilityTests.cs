using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Tests.Node.Fronts.Http;

namespace Keva.Tests.Node.Hosting;

/// <summary>The types that remain only for programs written against an earlier release.</summary>
[Obsolete("Tests obsolete types.")]
public sealed class CompatibilityTests
{
    [Fact]
    public void The_legacy_parser_returns_a_command_or_a_failure()
    {
        Assert.True(KevaCommandParser.TryParse("""{"cmd":"set","key":"a","val":"b","ttl":"2s"}"""u8, 10, 10, out var command, out _));
        Assert.Equal((CommandVerb.Set, 2_000), (command.Verb, command.TimeToLive));
        Assert.Equal("a"u8.ToArray(), command.Key);
        Assert.Equal("b"u8.ToArray(), command.Value);

        Assert.False(KevaCommandParser.TryParse("""{"cmd":"set"}"""u8, 10, 10, out _, out var failure));
        Assert.Equal(KevaError.BadRequest, failure.Error);
    }

    [Fact]
    public void The_legacy_quorum_arithmetic_counts_only_voters()
    {
        var view = Views.Leading("host1");
        var members = view.Members;
        view = view with { Members = [members[0], members[1] with { Status = MemberStatus.Failed }, members[2]] };

        Assert.Equal((3, 2, 2, 0), QuorumArithmetic.Of(view) is var all ? (all.Voters, all.Up, all.Majority, all.Spare) : default);
        Assert.Equal(-1, QuorumArithmetic.Without(view, members[2]).Spare);
        Assert.Equal(
            new QuorumArithmetic(1, 1),
            QuorumArithmetic.Of(view with { Members = [members[0], members[1] with { Role = MemberRole.Learner }] }));
    }
}
