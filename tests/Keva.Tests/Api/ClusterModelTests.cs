using Keva.Api;

namespace Keva.Tests.Api;

public sealed class ClusterModelTests
{
    [Theory]
    [InlineData("voter", "new", ClusterModel.AwaitsAdmission, true)]
    [InlineData("voter", null, ClusterModel.AwaitsAdmission, true)]
    [InlineData("voter", null, "the node is loading its data", false)]
    [InlineData("voter", "old", "no leader is known", false)]
    [InlineData("learner", null, ClusterModel.AwaitsAdmission, false)]
    public void A_wiped_voter_is_recognized_whether_or_not_it_lists_itself_yet(string role, string? listedId, string reason, bool isWiped)
    {
        var member = new ClusterMemberModel("old", "host2", "", "", role, "failed", null, null, null, null);
        ClusterMemberModel[] listed = listedId is null ? [] : [member with { Id = listedId }];

        var answer = new ClusterModel("keva", null, 0, 0, 0, "1", "host2", false, reason, null, null, listed, null);

        Assert.Equal(isWiped, answer.HasLostDirectoryOf(member));
    }
}
