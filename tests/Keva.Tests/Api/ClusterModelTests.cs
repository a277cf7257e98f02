using Keva.Api;

namespace Keva.Tests.Api;

public sealed class ClusterModelTests
{
    [Theory]
    [InlineData("new", true)]
    [InlineData("old", false)]
    public void A_wiped_voter_is_recognized_by_its_node_id(string ownId, bool isWiped)
    {
        var member = new ClusterMemberModel("old", "host2", "", "", "voter", "failed", null, null, null, null);

        var answer = new ClusterModel("keva", null, 0, 0, 0, "1", "host2", false, "any reason", 16, [], [member], Health: null!, ownId, []);

        Assert.Equal(!isWiped, answer.IsFrom(member));
    }
}
