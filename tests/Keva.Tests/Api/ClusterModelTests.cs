using Keva.Api;

namespace Keva.Tests.Api;

public sealed class ClusterModelTests
{
    [Theory]
    [InlineData("new", "new", true)]
    [InlineData("new", null, true)]
    [InlineData("new", "old", true)]
    [InlineData("old", null, false)]
    [InlineData(null, "new", true)]
    [InlineData(null, "old", false)]
    [InlineData(null, null, false)]
    public void A_wiped_voter_is_recognized_whether_or_not_it_lists_itself_yet(string? ownId, string? listedId, bool isWiped)
    {
        var member = new ClusterMemberModel("old", "host2", "", "", "voter", "failed", null, null, null, null);
        ClusterMemberModel[] listed = listedId is null ? [] : [member with { Id = listedId }];

        var answer = new ClusterModel("keva", null, 0, 0, 0, "1", "host2", false, "any reason", null, null, listed, null, ownId);

        Assert.Equal(isWiped, answer.HasLostDirectoryOf(member));
    }
}
