using System.Globalization;
using System.Text.Json;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Extensions;

/// <summary>Three silos and a client, on three nodes with TLS, limited tokens and spread keys.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class OrleansStoryTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Grains = 12;

    // Orleans needs several missed probes to declare a silo dead.
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private readonly ClusterUnderTest cluster = new(output);
    private readonly List<KevaProcess> processes = [];

    public async ValueTask InitializeAsync()
    {
        await cluster.UseTlsAsync();
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.Nodes[0].DoAsync("spread", "--parts", "3", "--force", "--yes");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in processes)
        {
            var lines = process.Output.Split('\n').Where(line => line.Split(' ')[0] is not ("count" or "tick"));
            output.WriteLine($"--- {process.Id}\n{string.Join('\n', lines.TakeLast(30))}\n{process.Errors}");
            await process.DisposeAsync();
        }

        await cluster.DisposeAsync();
    }

    [FactOnLinux]
    public async Task No_count_is_lost_and_all_reminders_tick_after_kills_and_a_restart_of_all_silos()
    {
        var options = cluster.ClientSide.OptionsFor(cluster.Nodes);
        options.Token = (await cluster.Nodes[0].DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", cluster.Nodes[0].DataDirectory)).Trim();
        await using var admin = new KevaClient(options);
        var token = await admin.Operations.CreateTokenAsync("silo", ["write:orleans/shop/*"]);
        var silos = await StartSilosAsync(admin, token);
        var client = Start(await admin.Operations.CreateTokenAsync("client", ["read:orleans/shop/*"]), "client", Grains);
        await WaitForProgressAsync(client, silos);

        await Task.WhenAll(silos[0].KillAsync(), cluster[(await admin.Operations.GetClusterAsync()).Leader!].KillAsync());
        await WaitForSilosAsync(admin, active: 2, dead: 1);
        await WaitForProgressAsync(client, silos[1..]);
        Assert.Equal((2, 1), await CountSilosAsync(admin));

        Array.ForEach(silos[1..], silo => silo.Send(UnixSignal.Terminate));
        Assert.All(await Task.WhenAll(silos[1..].Select(silo => silo.WaitForEndAsync(Deadline))), end => Assert.Equal(0, end.ExitCode));
        silos = await StartSilosAsync(admin, token);
        await WaitForProgressAsync(client, silos);

        Assert.Equal((3, 3), await CountSilosAsync(admin));
        Assert.All(CountsOf(client), counts => Assert.Equal(counts.Distinct().Order(), counts));
        output.WriteLine($"{CountsOf(client).Sum(counts => counts.Count())} counts were acknowledged");
    }

    private static ILookup<string, int> CountsOf(KevaProcess client) => client.Output.Split('\n')[..^1]
        .Select(line => line.Split(' '))
        .Where(words => words is ["count", _, _])
        .ToLookup(words => words[1], words => int.Parse(words[2], CultureInfo.InvariantCulture));

    /// <summary>Waits until each grain has counted and ticked again.</summary>
    private static Task WaitForProgressAsync(KevaProcess client, KevaProcess[] silos)
    {
        var before = CountsOf(client);
        var lengths = silos.Select(silo => silo.Output.Length).ToArray();
        return Eventually.BecomesTrueAsync(
            () =>
            {
                var (counts, ticks) = (CountsOf(client), string.Concat(silos.Zip(lengths, (silo, length) => silo.Output[length..])));
                return counts.Count == Grains && counts.All(grain => grain.Count() > before[grain.Key].Count() + 2
                    && ticks.Contains($"tick {grain.Key}.", StringComparison.Ordinal));
            },
            "each grain counts and ticks",
            Deadline);
    }

    private static async Task<(int Active, int Dead)> CountSilosAsync(KevaClient admin)
    {
        var states = await admin.ListAsync("orleans/shop/clusters/blue/silos/")
            .Select(row => JsonElement.Parse(row.Text).GetProperty("status").GetString())
            .ToListAsync();
        return (states.Count(state => state == "Active"), states.Count(state => state == "Dead"));
    }

    private static Task WaitForSilosAsync(KevaClient admin, int active, int? dead = null) => Eventually.BecomesTrueAsync(
        async () => await CountSilosAsync(admin) is var silos && silos == (active, dead ?? silos.Dead),
        $"{active} silos are active",
        Deadline,
        Eventually.ProgramPollInterval);

    private async Task<KevaProcess[]> StartSilosAsync(KevaClient admin, string token)
    {
        KevaProcess[] silos = [.. Enumerable.Range(0, 3).Select(_ => Start(token, "silo", FreePorts.Next(), FreePorts.Next()))];
        await WaitForSilosAsync(admin, active: 3);
        return silos;
    }

    private KevaProcess Start(string token, string role, params int[] numbers)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KEVA_ADDRESS"] = ClientSide.AddressesOf(cluster.Nodes),
            ["KEVA_CA"] = cluster.ClientSide.AuthorityFile!,
            ["KEVA_TOKEN"] = token,
        };
        string[] arguments = [role, .. numbers.Select(number => number.ToString(CultureInfo.InvariantCulture))];
        processes.Add(KevaProcess.Start(arguments, environment, cluster.DirectoryPath, program: SiloProgram.Location));
        return processes[^1];
    }
}
