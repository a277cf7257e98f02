using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Keva.Client;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;
using Keva.DistributedLock;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Cluster.Tests.Transactions;

/// <summary>The manual's examples work after <c>keva spread --force</c>. The tests of the packages run the recipes and samples.</summary>
public sealed partial class SpreadExampleTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly Dictionary<string, string> variables = new(StringComparer.Ordinal) { ["no_proxy"] = "*" };

    // Revisions have gaps here. This maps each revision of the page to the real one.
    private readonly SortedDictionary<long, long> revisions = [];
    private ClusterUnderTest cluster = null!;

    private NodeUnderTest Node => cluster.Nodes[0];

    public async ValueTask InitializeAsync()
    {
        cluster = await ClusterUnderTest.StartAsync(output, size: 1, RequestTimeouts.Patient);
        await Node.DoAsync("spread", "--parts", "4", "--force", "--yes");
    }

    public async ValueTask DisposeAsync() => await cluster.DisposeAsync();

    [FactOnLinux]
    public async Task The_HTTP_examples_about_keys_print_their_documented_output()
    {
        // A single node redirects nobody.
        var examples = (await PageCodeBlock.ReadAllAsync("reference/HTTP.md")).TakeWhile(block => block.Section != "The cluster")
            .SelectMany(block => block.Commands)
            .Where(example => example.Printed is { } printed && !printed.Contains("not_leader", StringComparison.Ordinal))
            .ToArray();
        Assert.InRange(examples.Length, 35, int.MaxValue);

        foreach (var (line, documented) in examples)
        {
            var (command, expected) = (Localize(line), documented!);
            if (command.Split("=$(") is [var variable, _] && variable.All(char.IsAsciiLetter))
            {
                variables[variable] = await RunAsync($"{command}; echo ${variable}");
                continue;
            }

            if (expected.Split('\n').Where(text => text.StartsWith("data:", StringComparison.Ordinal)).ToArray() is [_, ..] events)
            {
                // Wait for the events instead of a second. curl ends with the node.
                command = $"grep -m {events.Length} ^data: <({command} -s -m 60 2>&1)";
                expected = string.Join('\n', events);
            }

            var printed = await RunAsync(command);
            Assert.True(Normalize(expected) == Normalize(printed), $"$ {command}\nexpected:\n{expected}\nprinted:\n{printed}");
            foreach (var (onPage, real) in Revision().Matches(expected).Zip(Revision().Matches(printed)))
            {
                revisions.TryAdd(NumberOf(onPage), NumberOf(real));
            }
        }
    }

    [Fact]
    public async Task An_application_uses_transactions_settings_the_cache_data_protection_and_locks()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddKeva("app/", Node.Url);
        builder.Services.AddKevaClient(Node.Url).AddKevaCache(options => options.Timeout = Eventually.Deadline);
        builder.Services.AddDataProtection().PersistKeysToKeva();
        using var host = builder.Build();
        var keva = host.Services.GetRequiredService<KevaClient>();

        await keva.SetJsonAsync("app/alice", 10);
        var transfer = new KevaTransaction
        {
            If = [KevaCondition.ValueIs("app/alice", "10")],
            Then = [KevaCommand.Set("app/alice", "7"), KevaCommand.Set("app/bob", "3"), KevaCommand.Increment("transfers")],
            Else = [KevaCommand.Get("app/alice")],
        };
        Assert.True((await keva.TransactAsync(transfer)).Succeeded);
        Assert.Equal("7", Assert.Single((await keva.TransactAsync(transfer)).Results)?.Text);
        await Eventually.BecomesTrueAsync(() => builder.Configuration["bob"] == "3", "the settings follow");
        Assert.Equal("7", builder.Configuration["alice"]);

        // An entry of this size has two keys.
        var cache = host.Services.GetRequiredService<IDistributedCache>();
        await cache.SetAsync("large", new byte[1 << 20], new() { SlidingExpiration = TimeSpan.FromHours(1) });
        Assert.Equal(1 << 20, (await cache.GetAsync("large"))?.Length);

        var protector = host.Services.GetDataProtector("cookies");
        Assert.Equal("ann", protector.Unprotect(protector.Protect("ann")));

        var semaphore = new KevaDistributedSynchronizationProvider(keva).CreateSemaphore("exports", maxCount: 1);
        await using var held = await semaphore.AcquireAsync();
        Assert.Null(await semaphore.TryAcquireAsync());
    }

    [Fact]
    public async Task A_token_needs_the_right_to_each_key_of_a_request_over_several_parts()
    {
        var own = TransferLoad.AccountsBelow("a/own/", 12).Select(key => KevaCommand.Set(key, "1")).ToArray();
        Assert.True((await Node.Client.SetAsync("a/foreign", "secret")).IsSuccess);
        var admin = Path.Combine(cluster.DirectoryPath, "admin");
        await Node.DoAsync(
            "token", "create", "root", "--allow", "admin", "--bootstrap", "--working-directory", Node.DataDirectory, "--output", admin);
        var token = await Node.DoAsync("token", "create", "app", "--allow", "write:a/own/*", "--token-file", admin);
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = Node.Url, Token = token.Trim() });

        await AssertForbiddenAsync(keva.TransactAsync(new() { Then = [.. own, KevaCommand.Delete("a/foreign")] }));
        await AssertForbiddenAsync(keva.TransactAsync(new() { Then = own, Else = [KevaCommand.Get("a/foreign")] }));
        await AssertForbiddenAsync(keva.TransactAsync(new() { If = [KevaCondition.ValueIs("a/foreign", "secret")], Then = own }));
        await AssertForbiddenAsync(keva.DeletePrefixAsync("a/"));
        Assert.Equal(0, await keva.DeletePrefixAsync("a/own/"));

        await keva.TransactAsync(new() { Then = own });
        Assert.Equal(own.Length, await keva.DeletePrefixAsync("a/own/"));

        static async Task AssertForbiddenAsync(Task call) =>
            Assert.Equal("forbidden", (await Assert.ThrowsAsync<KevaException>(() => call)).Code);
    }

    [Fact]
    public async Task A_request_over_several_parts_is_counted_and_cannot_return_more_than_its_limit()
    {
        await using var keva = TransferLoad.Connect(Node);
        var large = TransferLoad.AccountsBelow("large/", 6);
        await Task.WhenAll(large.Select(key => keva.SetAsync(key, new byte[1 << 20])));

        var refusal = await Assert.ThrowsAsync<KevaException>(
            () => keva.TransactAsync(new() { Then = [KevaCommand.Set("large/new", ""), .. large.Select(KevaCommand.Get)] }));

        Assert.Equal("value_too_large", refusal.Code);
        Assert.Equal(large.Length, await keva.DeletePrefixAsync("large/"));
        Assert.InRange(await Node.MetricAsync("keva_cross_group_requests_total"), 2, long.MaxValue);
    }

    [Fact]
    public async Task The_answer_of_a_round_tells_a_client_that_keys_are_spread()
    {
        var answer = await Node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=a/");

        Assert.True(answer.Headers.ContainsKey("Keva-Routed"), answer.ToString());
    }

    [Fact]
    public async Task Only_the_unmarked_batches_of_the_client_are_refused_instead_of_taking_a_round()
    {
        const string Client = "0123456789ab4def8123456789abcdef";
        var keys = TransferLoad.AccountsBelow("batch/", 40);

        // A released client retries without the sets that were cancelled, so each attempt may have another first key.
        for (var cancelled = 0; cancelled < 6; cancelled++)
        {
            Assert.False((await SendAsync("", keys[cancelled..], $"{Client}.1")).IsSuccess);
        }

        await using var keva = TransferLoad.Connect(Node);
        await Task.WhenAll(keys.Select(key => keva.SetAsync(key, "1")));
        Assert.Equal(0, await Node.MetricAsync("keva_cross_group_requests_total"));

        Assert.True((await SendAsync("\"if\":[],", keys, $"{Client}.2")).IsSuccess);
        foreach (var other in new[] { Client, $"{Client}.", $"{Client}.x", $"{Client}0.1", "sale.1" })
        {
            Assert.True((await SendAsync("", keys, other)).IsSuccess, other);
        }

        Task<Answer> SendAsync(string start, string[] some, string idempotencyKey)
        {
            var sets = string.Join(',', some.Select(key => $$"""{"cmd":"set","key":"{{key}}","val":"1"}"""));
            var body = Encoding.UTF8.GetBytes($$"""{{{start}}"then":[{{sets}}]}""");
            return Node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", body, header: ("Idempotency-Key", idempotencyKey));
        }
    }

    private static long NumberOf(Match match) => long.Parse(match.Value, CultureInfo.InvariantCulture);

    private static string Normalize(string text) => SessionOrTimeLeft().Replace(Revision().Replace(text, "…"), "…");

    private string Localize(string line) => Revision().Replace(Address().Replace(line, Node.Url), match =>
    {
        // The watch begins just before a revision that an answer has shown.
        var (onPage, real) = revisions.First(pair => pair.Key >= NumberOf(match));
        return (real - onPage + NumberOf(match)).ToString(CultureInfo.InvariantCulture);
    });

    private async Task<string> RunAsync(string command) =>
        (await BashCommand.RunAsync(command, cluster.DirectoryPath, variables)).Output.Trim();

    [GeneratedRegex(
        """(?<="(revision|created|fence)":|Match: "|since=|revision is |, not )[0-9]+""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Revision();

    [GeneratedRegex("[0-9a-f]{32}|(?<=\n)3[56][0-9]{2}$", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex SessionOrTimeLeft();

    [GeneratedRegex(@"http://127\.0\.0\.1:[0-9]+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Address();
}
