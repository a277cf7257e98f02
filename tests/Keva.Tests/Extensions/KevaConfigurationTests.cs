using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Testing;
using Keva.Tests.Client;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Keva.Tests.Extensions;

/// <summary>Application settings that come from the keys of a scripted store.</summary>
public sealed class KevaConfigurationTests : IAsyncLifetime
{
    private static readonly KevaFailure NoLeader = new(KevaError.NoLeader, "There is no leader.");

    private readonly ConcurrentQueue<string> warnings = new();
    private TestGateway gateway = null!;

    private string Url => gateway.Server.Addresses[0].ToString();

    public async ValueTask InitializeAsync() => gateway = await TestGateway.StartAsync();

    public async ValueTask DisposeAsync() => await gateway.DisposeAsync();

    [Fact]
    public async Task Keys_below_the_prefix_are_settings()
    {
        await SetAsync("app/Feature/Limit", "5");
        await SetAsync("app/Feature/Names/0", "ann");
        await SetAsync("app/Feature/Names/1", "bob");
        await SetAsync("app/Feature/", "");
        await SetAsync("app/", "");
        await SetAsync("other/Feature/Limit", "6");
        using var configuration = Build(new ConfigurationBuilder());

        Assert.Equal("5", configuration["feature:LIMIT"]);
        Assert.Equal(["ann", "bob"], configuration.GetSection("Feature:Names").GetChildren().Select(name => name.Value));
        Assert.Equal(["Feature"], configuration.GetChildren().Select(section => section.Key));
        Assert.Equal(["Limit", "Names"], configuration.GetSection("Feature").GetChildren().Select(section => section.Key));
        Assert.Contains("KevaConfigurationProvider for 'app/'", configuration.GetDebugView(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_triggers_one_reload_and_only_if_a_value_differs()
    {
        await SetAsync("app/a", "1");
        using var configuration = Build(new ConfigurationBuilder());
        using var reloads = new ReloadCounter(configuration);

        await SetAsync("app/a", "1");
        await SetAsync("other", "1");
        await gateway.SendAsync(
            "POST", "/v1/storage/txn", body: """{"then":[{"cmd":"set","key":"app/a","val":"2"},{"cmd":"set","key":"app/b","val":"3"}]}""");
        await reloads.NextAsync();
        Assert.Equal(("2", "3"), (configuration["a"], configuration["b"]));

        await gateway.SendAsync("DELETE", "/v1/storage/key/app/b");
        await reloads.NextAsync();
        Assert.Equal(("2", null), (configuration["a"], configuration["b"]));
        Assert.Equal(0, reloads.Left);
    }

    [Fact]
    public async Task Reload_reads_the_current_keys_and_keeps_watching()
    {
        using var configuration = Build(new ConfigurationBuilder());
        await SetAsync("app/a", "1");
        configuration.Reload();
        Assert.Equal("1", configuration["a"]);

        using var reloads = new ReloadCounter(configuration);
        await SetAsync("app/a", "2");
        await reloads.NextAsync();
        Assert.Equal("2", configuration["a"]);
        Assert.Equal(0, reloads.Left);
    }

    [Fact]
    public async Task Reload_during_an_outage_keeps_the_old_settings_and_catches_up_later()
    {
        await SetAsync("app/a", "1");
        using var configuration = Build(new ConfigurationBuilder(), source =>
        {
            source.LoadTimeout = TimeSpan.FromHours(1);
            source.ReloadTimeout = TimeSpan.FromMilliseconds(50);
        });
        gateway.Service.Failure = NoLeader;

        configuration.Reload();
        Assert.Equal("1", configuration["a"]);
        Assert.Contains("keeps the old ones", Assert.Single(warnings), StringComparison.Ordinal);

        using var reloads = new ReloadCounter(configuration);
        gateway.Service.Failure = null;
        await SetAsync("app/a", "2");
        await reloads.NextAsync();
        Assert.Equal("2", configuration["a"]);
    }

    [Fact]
    public async Task Rebuilding_the_sources_does_not_duplicate_change_notifications()
    {
        await SetAsync("app/a", "1");
        using var configuration = new ConfigurationManager();
        configuration.AddInMemoryCollection([new("ConnectionStrings:keva", Url)]);
        configuration.AddKeva("app/");
        Assert.Equal("1", configuration["a"]);

        configuration.Sources.Insert(0, new MemoryConfigurationSource());
        Assert.Equal("1", configuration["a"]);
        using var reloads = new ReloadCounter(configuration);
        await SetAsync("app/a", "2");
        await reloads.NextAsync();
        await SetAsync("app/a", "3");
        await reloads.NextAsync();
        Assert.Equal(("3", 0), (configuration["a"], reloads.Left));
    }

    [Fact]
    public async Task Watching_continues_after_a_change_callback_throws_or_reloads()
    {
        using var configuration = Build(new ConfigurationBuilder());
        using var reloads = new ReloadCounter(configuration);
        using var failing = configuration.GetReloadToken()
            .RegisterChangeCallback(_ => throw new InvalidOperationException("I fail."), null);
        await SetAsync("app/a", "1");
        await reloads.NextAsync();
        using var reloading = configuration.GetReloadToken().RegisterChangeCallback(_ => configuration.Reload(), null);
        await SetAsync("app/a", "2");
        await reloads.NextAsync();
        await SetAsync("app/a", "3");
        await reloads.NextAsync();
        Assert.Equal("3", configuration["a"]);
        Assert.Contains("I fail.", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Build_throws_with_the_reason_if_required_settings_cannot_be_loaded()
    {
        gateway.Service.Failure = NoLeader;
        var exception = Assert.Throws<InvalidOperationException>(() =>
            Build(new ConfigurationBuilder(), source => source.LoadTimeout = TimeSpan.FromMilliseconds(100)));
        Assert.Contains("'app/'", exception.Message, StringComparison.Ordinal);

        // After a permanent refusal, loading fails without waiting for the timeout.
        gateway.Service.Failure = new KevaFailure(KevaError.Forbidden, "You may not.");
        Assert.Contains(
            "You may not.",
            Assert.Throws<InvalidOperationException>(() =>
                Build(new ConfigurationBuilder(), source => source.LoadTimeout = TimeSpan.FromHours(1))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_load_timeout_reports_the_last_refusal_of_a_node()
    {
        var silent = new FakeNodeHandler((_, end) => new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(end));
        using var watch = new SettingsWatch(silent.CreateClient(), "app/", (_, _, _) => { }, warnings.Enqueue);

        watch.OnError(new KevaException("no_leader", "There is no leader.") { Status = (int)HttpStatusCode.ServiceUnavailable });

        Assert.Equal("no_leader", Assert.IsType<KevaException>(watch.Start(TimeSpan.Zero)).Code);
    }

    [Fact]
    public async Task Settings_of_several_pages_show_a_transaction_between_two_pages_whole()
    {
        await using var node = await KevaTestNode.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 1100).Select(number => node.Client.SetAsync($"app/m{number}", "")));
        await SetBothAsync("old");
        var nodes = new KevaClientOptions { Addresses = node.Address, Handler = new BeforeFirst("after=", () => SetBothAsync("new")) };
        using var provider = new KevaConfigurationProvider(new KevaConfigurationSource("app/"), nodes);

        provider.Load();

        Assert.True(provider.TryGet("a", out var first));
        Assert.True(provider.TryGet("z", out var last));
        Assert.Equal(("new", "new"), (first, last));

        Task SetBothAsync(string value) =>
            node.Client.TransactAsync(new() { Then = [KevaCommand.Set("app/a", value), KevaCommand.Set("app/z", value)] });
    }

    [Fact]
    public async Task Invalid_JSON_keeps_its_section_and_degrades_the_health_check_until_the_JSON_is_valid()
    {
        const string Broken = """{"FreeFrom":secret}""";
        await using var node = await KevaTestNode.StartAsync();
        await node.Client.SetAsync("app/Shipping", """{"FreeFrom":50}""");
        using var configuration = Build(new ConfigurationBuilder(), source =>
        {
            source.Addresses = node.Address;
            source.ParseJson = true;
        });
        using var reloads = new ReloadCounter(configuration);
        var check = new KevaHealthCheck(node.Client, configuration);

        await node.Client.SetAsync("app/Shipping", Broken);
        await node.Client.TransactAsync(new() { Then = [KevaCommand.Delete("app/Shipping"), KevaCommand.Set("app/Shipping", Broken)] });
        await node.Client.SetAsync("app/Other", "1");
        await reloads.NextAsync();
        configuration.Reload();
        await reloads.NextAsync();

        var health = await check.CheckHealthAsync(new());
        Assert.Equal(("50", "1", HealthStatus.Degraded), (configuration["Shipping:FreeFrom"], configuration["Other"], health.Status));
        Assert.Contains("'app/Shipping'", health.Description, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", health.Description, StringComparison.Ordinal);

        await node.Client.SetAsync("app/Shipping", """{"FreeFrom":60}""");
        await reloads.NextAsync();
        Assert.Equal(("60", HealthStatus.Healthy), (configuration["Shipping:FreeFrom"], (await check.CheckHealthAsync(new())).Status));
    }

    [Fact]
    public async Task Invalid_JSON_fails_the_start_unless_the_source_is_optional()
    {
        await SetAsync("app/Shipping", """{"FreeFrom":secret}""");
        await SetAsync("app/Other", "1");

        var error = Assert.Throws<InvalidOperationException>(() => Build(new ConfigurationBuilder(), source => source.ParseJson = true));
        Assert.Contains("'app/Shipping'", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);

        using var optional = Build(new ConfigurationBuilder(), source =>
        {
            source.ParseJson = true;
            source.Optional = true;
        });
        Assert.Equal("1", optional["Other"]);
    }

    [Fact]
    public async Task A_setting_that_the_application_writes_lasts_until_a_key_changes()
    {
        await SetAsync("app/a", "1");
        using var configuration = Build(new ConfigurationBuilder());
        using var reloads = new ReloadCounter(configuration);

        configuration["a"] = "mine";
        configuration["b"] = "mine";
        Assert.Equal(["a=mine", "b=mine"], configuration.GetChildren().Select(one => $"{one.Key}={one.Value}"));

        await SetAsync("app/c", "3");
        await reloads.NextAsync();
        Assert.Equal(["a=1", "c=3"], configuration.GetChildren().Select(one => $"{one.Key}={one.Value}"));
    }

    [Fact]
    public async Task Optional_settings_load_once_the_cluster_becomes_available()
    {
        await SetAsync("app/a", "1");
        gateway.Service.Failure = NoLeader;
        using var configuration = Build(new ConfigurationBuilder(), source =>
        {
            source.Optional = true;
            source.LoadTimeout = TimeSpan.FromMilliseconds(100);
        });
        Assert.Null(configuration["a"]);
        Assert.Single(warnings);

        using var reloads = new ReloadCounter(configuration);
        gateway.Service.Failure = null;
        await reloads.NextAsync();
        Assert.Equal("1", configuration["a"]);
    }

    [Fact]
    public async Task The_provider_lists_the_keys_again_if_its_watch_was_compacted()
    {
        await SetAsync("app/a", "old");
        var handler = new BeforeFirst("/watch", async () =>
        {
            for (var i = 0; i < 40; i++)
            {
                await SetAsync("app/a", new string('x', 1000));
            }

            await SetAsync("app/a", "new");
        });
        var source = new KevaConfigurationSource("app/") { OnWarning = warnings.Enqueue };
        using var provider = new KevaConfigurationProvider(source, new KevaClientOptions { Addresses = Url, Handler = handler });
        provider.Load();
        var reloaded = new TaskCompletionSource();
        using var registration = provider.GetReloadToken().RegisterChangeCallback(_ => reloaded.SetResult(), null);
        if (!provider.TryGet("a", out var value) || value != "new")
        {
            await reloaded.Task.WaitAsync(TimeSpan.FromSeconds(30));
        }

        Assert.True(provider.TryGet("a", out value));
        Assert.Equal("new", value);
        Assert.Empty(warnings);
    }

    [Theory]
    [InlineData("Keva:Addresses")]
    [InlineData("Keva:Addresses:0")]
    public async Task The_provider_finds_the_nodes_in_the_Addresses_setting_of_the_client(string addresses)
    {
        await SetAsync("app/a", "1");
        using var configuration = new ConfigurationManager();
        configuration.AddInMemoryCollection([new("ConnectionStrings:keva", ""), new(addresses, Url), new("Keva:Token", "")]);

        configuration.AddKeva("app/");

        Assert.Equal("1", configuration["a"]);
    }

    [Fact]
    public async Task The_provider_reads_its_addresses_from_earlier_sources_without_consuming_or_disposing_them()
    {
        await SetAsync("app/a", "1");
        using var host = new ConfigurationManager();
        host["ConnectionStrings:keva"] = Url;
        var builder = new ConfigurationBuilder()
            .AddConfiguration(host, shouldDisposeConfiguration: true)
            .Add(new OnceSource { Stream = new MemoryStream("from a stream"u8.ToArray()) })
            .AddKeva("app/")
            .AddInMemoryCollection([new("ConnectionStrings:keva", "http://127.0.0.1:1")]);
        using var configuration = (ConfigurationRoot)builder.Build();

        Assert.Equal(("1", "from a stream"), (configuration["a"], configuration["text"]));
        using var reloads = new ReloadCounter(host);
        ((IConfigurationRoot)host).Reload();
        Assert.Equal(1, reloads.Left);
    }

    private Task SetAsync(string key, string value) => gateway.Service.SetAsync(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    private ConfigurationRoot Build(IConfigurationBuilder builder, Action<KevaConfigurationSource>? configure = null) =>
        (ConfigurationRoot)builder.AddKeva("app/", source =>
        {
            source.Addresses = Url;
            source.OnWarning = warnings.Enqueue;
            source.ReloadTimeout = TimeSpan.FromSeconds(30);
            configure?.Invoke(source);
        }).Build();

    /// <summary>Acts before the first request whose URL contains the text.</summary>
    private sealed class BeforeFirst(string text, Func<Task> act) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        private int matches;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.PathAndQuery.Contains(text, StringComparison.Ordinal) && Interlocked.Increment(ref matches) == 1)
            {
                await act();
            }

            return await base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>A source that can be read only once, like JSON from a stream.</summary>
    private sealed class OnceSource : StreamConfigurationSource
    {
        public override IConfigurationProvider Build(IConfigurationBuilder builder) => new OnceProvider(this);
    }

    private sealed class OnceProvider(StreamConfigurationSource source) : StreamConfigurationProvider(source)
    {
        public override void Load(Stream stream)
        {
            using var reader = new StreamReader(stream);
            Set("text", reader.ReadToEnd());
        }
    }
}
