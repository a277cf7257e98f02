using System.Text;
using Keva.Tests.Queues;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.FeatureManagement;

namespace Keva.Tests.Extensions;

/// <summary>The manual's setup for feature flags, beside flags in <c>appsettings.json</c>.</summary>
public sealed class FeatureFlagTests(InProcessNode shared) : IClassFixture<InProcessNode>
{
    private const string Always = """{"EnabledFor": [{"Name": "Percentage", "Parameters": {"Value": 100}}]}""";
    private const string Never = """{"EnabledFor": [{"Name": "TimeWindow", "Parameters": {"End": "2001-01-01T00:00:00Z"}}]}""";

    private const string File = $$"""
        {
          "FeatureManagement": { "Filtered": {{Always}}, "Plain": true, "Untouched": true },
          "feature_management": { "feature_flags": [{ "id": "First", "enabled": true }, { "id": "Second", "enabled": true }] }
        }
        """;

    private static readonly string[] Flags = ["Filtered", "Plain", "Untouched", "First", "Second"];

    private readonly string prefix = $"{Guid.NewGuid():N}/";

    [Theory]
    [InlineData("FeatureManagement/Filtered", "false", "Filtered")]
    [InlineData("FeatureManagement/Plain", Never, "Plain")]
    [InlineData("FeatureManagement/Second", "false", "Second")]
    [InlineData("feature_management", """{"feature_flags": [{"id": "Second", "enabled": false}]}""", "Second")]
    public async Task A_flag_in_Keva_replaces_the_whole_flag_of_the_file_until_its_key_is_deleted(string key, string value, string flag)
    {
        await using var running = Build();
        Assert.Equal("", await FindDisabledAsync(running));

        await shared.Node.Client.SetAsync(prefix + key, value);
        await InProcessNode.UntilAsync(async () => await FindDisabledAsync(running) == flag);
        await using var started = Build();
        Assert.Equal(flag, await FindDisabledAsync(started));

        await shared.Node.Client.DeleteAsync(prefix + key);
        await InProcessNode.UntilAsync(async () => await FindDisabledAsync(running) == "" && await FindDisabledAsync(started) == "");
    }

    private static async Task<string> FindDisabledAsync(WebApplication app)
    {
        var features = app.Services.GetRequiredService<IFeatureManager>();
        var enabled = await Task.WhenAll(Flags.Select(flag => features.IsEnabledAsync(flag)));
        return string.Join(' ', Flags.Where((_, index) => !enabled[index]));
    }

    private WebApplication Build()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Configuration["ConnectionStrings:keva"] = shared.Node.Address;
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(File)));
        builder.Configuration.AddKeva(prefix, source => source.ParseJson = true);
        builder.Services.Configure<ConfigurationFeatureDefinitionProviderOptions>(flags => flags.CustomConfigurationMergingEnabled = true);
        builder.Services.AddFeatureManagement();
        return builder.Build();
    }
}
