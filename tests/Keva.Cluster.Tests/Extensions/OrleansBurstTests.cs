using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Extensions;

[Trait(Tier.Name, Tier.Search)]
[Collection(nameof(WholeMachine))]
public sealed class OrleansBurstTests(ITestOutputHelper output)
{
    private const int Grains = 10_000;
    private const int MaxSockets = 200;

    [FactOnLinux]
    public async Task Ten_thousand_grains_write_at_once_on_a_busy_machine_with_few_connections_and_a_lock_stays_held()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var environment = new Dictionary<string, string> { ["KEVA_ADDRESS"] = ClientSide.AddressesOf(cluster.Nodes) };

        // The loop keeps a core busy, and ends even if the tests are killed.
        await using var busy = Start("sh", "-c", "while kill -0 $PPID; do :; done");
        await using var silo = Start(SiloProgram.Location, "burst", $"{FreePorts.Next()}", $"{FreePorts.Next()}", $"{Grains}");
        var sockets = 0;
        await Eventually.BecomesTrueAsync(
            () =>
            {
                sockets = Math.Max(sockets, CountSockets(silo));
                return silo.HasExited || silo.Output.Contains("the bursts have passed", StringComparison.Ordinal);
            },
            "the bursts end",
            TimeSpan.FromMinutes(5));

        output.WriteLine($"at most {sockets} sockets\n{string.Join('\n', silo.Output.Split('\n').TakeLast(30))}");
        Assert.False(silo.HasExited, silo.Errors);
        Assert.InRange(sockets, 1, MaxSockets);

        KevaProcess Start(string program, params string[] arguments) =>
            KevaProcess.Start(arguments, environment, cluster.DirectoryPath, program: program);
    }

    private static int CountSockets(KevaProcess process)
    {
        try
        {
            return new DirectoryInfo($"/proc/{process.Id}/fd").EnumerateFiles()
                .Count(file => file.LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) == true);
        }
        catch (IOException)
        {
            // The process has ended, and the test reports why.
            return 0;
        }
    }
}
