using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Application;

/// <summary><c>test-apps/Keva.Application</c>, three times: applications that have a node in their own actor system.</summary>
internal static class ApplicationCluster
{
    public static readonly string ProgramPath = Path.Combine(AppContext.BaseDirectory, "Keva.Application");

    /// <summary>Returns when all three are members, of the store and of Akka.Cluster.</summary>
    public static async Task<ClusterUnderTest> StartAsync(
        ITestOutputHelper output, string[] settings, bool canBeCut = false, IReadOnlyDictionary<string, string>? environment = null)
    {
        var cluster =
            new ClusterUnderTest(output, settings: [.. ElectionTimeouts.Quick, .. settings], canBeCut: canBeCut, program: ProgramPath);
        try
        {
            foreach (var node in cluster.Nodes)
            {
                node.Environment = environment;
            }

            cluster.StartAll();

            // Unlike the keva program, the application is not compiled ahead of time. Its start takes several times the processor time.
            await Task.WhenAll(cluster.Nodes.Select(node => node.WaitUntilReadyAsync(3 * Eventually.Deadline)));
            await cluster.Nodes.WaitForActorClusterAsync();
            await Eventually.BecomesTrueAsync(
                () => cluster.Nodes.All(node => node.Output.Contains("members 3\n", StringComparison.Ordinal)),
                "each application has three members");
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }
}
