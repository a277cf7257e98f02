using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The examples of commands that change who is a member, one after the other.</summary>
public sealed class MembershipExampleTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task The_membership_examples_work_in_sequence()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick, name: "orders");
        var runner = new ExampleRunner(cluster);
        var victim = cluster["host3"];
        var run = new List<string>();
        string[] repairs = [.. Examples.Of("keva cluster repair")];
        Assert.Equal(0, (await runner.RunAsync("keva backup nightly.backup")).ExitCode);
        await RepairAsync(repairs[0], exitCode: 0);
        await runner.RunAsync("keva cluster transfer host1");
        await AllOfAsync("keva cluster transfer");
        await Examples.AssertPrintsJsonAsync(runner, "keva cluster transfer host1 --format json");
        await AllOfAsync("keva cluster step-down");
        await Examples.AssertPrintsJsonAsync(runner, "keva cluster step-down host2 --cancel --format json");
        await AllOfAsync("keva cluster await-stop");
        await Examples.AssertPrintsJsonAsync(runner, "keva cluster await-stop --format json");

        await AllOfAsync("keva cluster leave");
        await ComeBackAsync();
        await Examples.AssertPrintsJsonAsync(runner, $"keva cluster leave --address {victim.Url} --yes --format json");
        await ComeBackAsync();
        await AllOfAsync("keva cluster remove");
        await ComeBackAsync();
        await Examples.AssertPrintsJsonAsync(runner, "keva cluster remove host3 --yes --format json");
        await ComeBackAsync();

        await victim.KillAsync();
        await cluster["host1"].WaitForStatusAsync("host3", "failed");
        await AllOfAsync("keva cluster down");
        await AllOfAsync("keva cluster down-unreachable");
        await Examples.AssertPrintsJsonAsync(runner, "keva cluster down-unreachable --format json");
        await AllOfAsync("keva force-leave");

        await Task.WhenAll(cluster["host1"].StopAsync(), cluster["host2"].StopAsync());
        await RepairAsync(repairs[1], exitCode: 2);
        foreach (var example in Examples.Of("keva cluster recover"))
        {
            await Examples.AssertPrintsJsonAsync(
                runner, example + " --format json", exitCode: example.Contains("--yes", StringComparison.Ordinal) ? 0 : 2);
            run.Add(example);
        }

        Assert.Equal(Examples.Disruptive.SelectMany(Examples.Of).Order(StringComparer.Ordinal), run.Order(StringComparer.Ordinal));

        async Task AllOfAsync(string path)
        {
            foreach (var example in Examples.Of(path))
            {
                var result = await runner.RunAsync(example);
                Assert.True(result.ExitCode == 0, $"$ {example}\nexits with {result.ExitCode}: {result.Errors}");
                run.Add(example);
            }
        }

        async Task RepairAsync(string example, int exitCode)
        {
            var result = await runner.RunAsync(example);
            Assert.True(result.ExitCode == exitCode, $"$ {example}\nexits with {result.ExitCode}: {result.Output}{result.Errors}");
            run.Add(example);
        }

        async Task ComeBackAsync()
        {
            await victim.Process.WaitForEndAsync();
            victim.Wipe();
            victim.Start();
            await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3);
        }
    }
}
