using System.Runtime.CompilerServices;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>What only the native program must do. <c>scripts/test --all</c> runs all other tests with real nodes on it, too.</summary>
public sealed class NativeProgramTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    private static string Native => KevaProcess.NativePath!;

    public void Dispose() => directory.Dispose();

    [FactIfNative]
    public Task The_native_build_refuses_the_SQL_journal() => AssertRefusedAsync("journal.plugin", "sql");

    [FactIfNative]
    public Task The_native_build_refuses_an_Akka_setting_that_names_a_missing_class() =>
        AssertRefusedAsync("akka.actor.serializers.other", "Akka.Persistence.Serialization.PersistenceMessageSerializer, Akka.Persistence");

    [FactIfNative]
    public async Task The_native_build_accepts_an_Akka_setting_that_names_a_core_Akka_class()
    {
        string[] settings = ["akka.scheduler.implementation=Akka.Actor.HashedWheelTimerScheduler, Akka", "akka.loglevel=INFO"];
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings, program: Native);
        Assert.True((await cluster.Nodes[0].Client.SetAsync("key", "value")).IsSuccess);
    }

    [FactIfNative]
    public async Task The_native_build_reads_heap_limits_like_the_ordinary_build()
    {
        (string Variable, string Value)[] limits =
        [
            ("DOTNET_GCHeapHardLimit", "18000000"), ("DOTNET_GCHeapHardLimit", "0x18000000"), ("COMPlus_GCHeapHardLimit", "0X18000000"),
            ("DOTNET_GCHeapHardLimitPercent", "0x19"),
        ];
        foreach (var (variable, value) in limits)
        {
            var ordinary = await PlannedMemoryAsync(KevaProcess.OrdinaryPath, variable, value);
            Assert.Equal(ordinary, await PlannedMemoryAsync(Native, variable, value));
        }
    }

    [FactIfNative]
    public async Task The_native_and_ordinary_builds_have_the_same_SQLite_version()
    {
        SQLitePCL.Batteries_V2.Init();
        var source = Encoding.ASCII.GetBytes(SQLitePCL.raw.sqlite3_sourceid().utf8_to_string());

        // A machine that cannot download SQLite's sources ships the library as a second file.
        var library = Path.Combine(Path.GetDirectoryName(Native)!, "libe_sqlite3.so");
        var code = await File.ReadAllBytesAsync(File.Exists(library) ? library : Native);

        Assert.True(code.AsSpan().IndexOf(source) >= 0, $"it lacks SQLite {Encoding.ASCII.GetString(source)}");
    }

    [FactIfNative]
    public async Task Native_nodes_share_a_cluster_and_data_files_with_ordinary_nodes_of_two_releases()
    {
        var released = await Releases.ProgramOfAsync(Releases.Neighbour);
        string[] programs = [Native, KevaProcess.OrdinaryPath, released];
        await using var scenario = await FaultScenario.StartAsync(
            output, settings: [Releases.NeighbourSetting, "journal.checkpoint-interval=1s"], program: Native);
        var (cluster, nodes) = (scenario.Cluster, scenario.Cluster.Nodes);

        // Each build gets the directory of another build, and leads the other two.
        for (var shift = 0; shift < 2; shift++)
        {
            foreach (var (index, node) in nodes.Index())
            {
                Assert.Equal(0, (await node.StopAsync()).ExitCode);
                node.Program = programs[(index + shift) % programs.Length];
                node.Start();
                await node.WaitUntilReadyAsync();
            }

            await nodes.WaitForActorClusterAsync();
        }

        foreach (var node in nodes)
        {
            await cluster.MakeLeaderAsync(node);
            await scenario.Clients.WaitForMoreAsync(30);
        }

        await scenario.AssertConsistentAsync();
    }

    /// <summary>The text in which a starting node tells how much memory it has.</summary>
    private async Task<string> PlannedMemoryAsync(string program, string variable, string value)
    {
        await using var cluster = new ClusterUnderTest(output, size: 1, program: program);
        var node = cluster.Nodes[0];
        node.Environment = new Dictionary<string, string> { [variable] = value };
        node.Start();
        await node.WaitForLogAsync(" of memory");
        return node.Log.Split("(store.max-bytes)")[1].Split(" of memory")[0];
    }

    private async Task AssertRefusedAsync(string setting, string value)
    {
        string[] options = ["--set", $"{setting}={value}", "--working-directory", directory.Sub("data")];
        foreach (var command in new[] { "config check", "start" })
        {
            var refused = await KevaProcess.RunAsync([.. command.Split(' '), .. options], program: Native);
            Assert.Equal(2, refused.ExitCode);
            Assert.Matches($"--set {setting}: .*ordinary build", Assert.Single(refused.ErrorLines));
        }

        Assert.False(Directory.Exists(directory.Sub("data")));
        Assert.Equal(0, (await KevaProcess.RunAsync(["config", "check", .. options], program: KevaProcess.OrdinaryPath)).ExitCode);
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class FactIfNativeAttribute : FactAttribute
    {
        public FactIfNativeAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
            : base(file, line)
        {
            if (KevaProcess.NativePath is null)
            {
                Skip = "needs KEVA_NATIVE_PROGRAM to name what scripts/publish --native has made";
            }
        }
    }
}
