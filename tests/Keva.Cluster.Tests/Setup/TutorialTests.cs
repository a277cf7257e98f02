using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Setup;

public sealed class TutorialTests(ITestOutputHelper output)
{
    [FactOnHosts]
    public async Task The_tutorial_leads_from_the_archive_to_a_closed_cluster_and_back_from_a_total_loss()
    {
        await using var servers = new TestServers(output);
        await new TutorialStory(servers).RunAsync();
    }
}
