using Keva.Client;
using Keva.Extensions.Configuration;
using Keva.Tests.Queues;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Keva.Tests.Extensions;

/// <summary>The health of an application whose cluster serves, but whose settings or mirrors are wrong.</summary>
public sealed class OutdatedDataHealthTests(InProcessNode shared) : IClassFixture<InProcessNode>
{
    private readonly KevaClient keva = shared.Node.Client;
    private readonly string prefix = $"{Guid.NewGuid():N}/";

    [Theory]
    [InlineData("Shipping/FreeFrom", "secret")]
    [InlineData("Shipping/FreeFrom", "-1")]
    [InlineData("Express/FreeFrom", "secret")]
    public async Task A_value_that_does_not_fit_its_options_degrades_running_and_new_instances(string key, string value)
    {
        await using var running = Build(AddShipping);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(running)).Status);

        await keva.SetAsync(prefix + key, value);
        await WaitForAsync(running, HealthStatus.Degraded);
        await using var started = Build(AddShipping);
        Assert.Equal("The settings do not fit the options ShippingOptions.", (await CheckAsync(started)).Description);

        await keva.SetAsync(prefix + key, "50");
        await WaitForAsync(running, HealthStatus.Healthy);
        await WaitForAsync(started, HealthStatus.Healthy);

        void AddShipping(WebApplicationBuilder builder)
        {
            builder.Configuration.AddKeva(prefix);
            builder.Services.AddOptions<ShippingOptions>().BindConfiguration("Shipping").Validate(shipping => shipping.FreeFrom >= 0);
            builder.Services.Configure<ShippingOptions>("express", builder.Configuration.GetSection("Express"));
        }
    }

    [Fact]
    public void A_check_during_a_reload_does_not_hide_a_value_that_does_not_fit()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("FreeFrom", "50")]).Build();
        var registrations = new ServiceCollection().Configure<ShippingOptions>(configuration);
        using var services = registrations.BuildServiceProvider();
        var monitor = services.GetRequiredService<IOptionsMonitor<ShippingOptions>>();
        var check = new OptionsCheck(registrations);
        Assert.Equal(50, monitor.CurrentValue.FreeFrom);

        // The settings have changed, but the monitor has not yet dropped its value.
        configuration["FreeFrom"] = "secret";
        _ = FindProblems();
        services.GetRequiredService<IOptionsMonitorCache<ShippingOptions>>().Clear();

        Assert.Single(FindProblems());

        IReadOnlyList<string> FindProblems()
        {
            using var scope = services.CreateScope();
            return check.FindProblems(configuration, scope.ServiceProvider);
        }
    }

    [Fact]
    public async Task Optional_settings_that_never_arrive_degrade_the_application()
    {
        await using var app = Build(builder => builder.Configuration.AddKeva(prefix, source =>
        {
            source.Addresses = $"http://127.0.0.1:{FreePorts.Next()}";
            source.Optional = true;
            source.LoadTimeout = TimeSpan.FromMilliseconds(100);
            source.OnWarning = _ => { };
        }));

        var health = await CheckAsync(app);

        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains($"'{prefix}' cannot be read", health.Description, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_mirror_beyond_its_limit_degrades_the_application_until_its_keys_fit_or_it_ends(bool ends)
    {
        await using var app = Build(_ => { });
        await using var mirror = await app.Services.GetRequiredService<KevaClient>().MirrorAsync(prefix, new() { MaxBytes = 1000 });

        await keva.SetAsync(prefix + "large", new byte[1000]);
        await WaitForAsync(app, HealthStatus.Degraded);
        Assert.Contains($"The mirror of '{prefix}' serves old values", (await CheckAsync(app)).Description, StringComparison.Ordinal);

        await (ends ? mirror.DisposeAsync().AsTask() : keva.DeleteAsync(prefix + "large"));
        await WaitForAsync(app, HealthStatus.Healthy);
    }

    private static async Task<HealthReportEntry> CheckAsync(WebApplication app) =>
        (await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["keva"];

    private static Task WaitForAsync(WebApplication app, HealthStatus status) =>
        InProcessNode.UntilAsync(async () => (await CheckAsync(app)).Status == status);

    private WebApplication Build(Action<WebApplicationBuilder> configure)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.Configuration["ConnectionStrings:keva"] = shared.Node.Address;
        builder.Services.AddHealthChecks().AddKeva(timeout: TimeSpan.FromMinutes(1));
        configure(builder);
        return builder.Build();
    }

    private sealed class ShippingOptions
    {
        public int FreeFrom { get; set; }
    }
}
