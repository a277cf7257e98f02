using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;
using Keva.Tests;
using YamlDotNet.RepresentationModel;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The files in <c>deploy/</c> use only options and settings that exist.</summary>
public sealed class DeploymentFileTests
{
    [Fact]
    public async Task Every_deployment_file_starts_its_nodes_with_valid_settings()
    {
        var starts = DeploymentFiles.AllStarts().ToArray();
        Assert.Equal(5, starts.Length);
        var checks = await Task.WhenAll(starts.Select(async start =>
        {
            Assert.Equal("start", start.Arguments[0]);
            return (
                start.File,
                Result: await KevaProcess.RunAsync(["config", "check", .. start.Arguments[1..]], environment: start.Environment));
        }));
        Assert.All(checks, check => Assert.True(check.Result.ExitCode == 0, $"{check.File}: {check.Result.Errors}"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void The_health_check_of_the_image_is_a_valid_command()
    {
        const string Before = " CMD [\"keva\", ";
        var line = DeploymentFiles.InstructionsOf("ordinary").Single(line => line.StartsWith("HEALTHCHECK", StringComparison.Ordinal));
        var arguments = JsonSerializer.Deserialize<string[]>(
            "[" + line[(line.IndexOf(Before, StringComparison.Ordinal) + Before.Length)..])!;
        var parsed = ProgramInternals.CreateRootCommand().Parse(arguments);
        Assert.Equal("health", parsed.CommandResult.Command.Name);
        Assert.Empty(parsed.Errors);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void The_default_image_has_the_ordinary_build() => Assert.EndsWith(
        " AS ordinary",
        File.ReadLines(DeploymentFiles.PathOf("Containerfile")).Last(line => line.StartsWith("FROM ", StringComparison.Ordinal)),
        StringComparison.Ordinal);

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void The_native_image_differs_from_the_ordinary_image_only_in_its_base_and_its_program() => Assert.Equal(
        DeploymentFiles.InstructionsOf("ordinary")
            .Select(line => line.Replace("--from=ordinary-build", "--from=native-build", StringComparison.Ordinal)),
        DeploymentFiles.InstructionsOf("native"));

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void The_systemd_unit_extracts_the_program_bundle_into_the_cache_directory()
    {
        var unit = File.ReadAllLines(DeploymentFiles.PathOf("keva.service"));
        Assert.Contains("CacheDirectory=keva", unit);
        Assert.Contains("Environment=DOTNET_BUNDLE_EXTRACT_BASE_DIR=%C/keva", unit);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void One_compose_service_builds_each_image_and_no_service_pulls_it()
    {
        var services = DeploymentFiles.ComposeServices().Select(service => (YamlMappingNode)service.Value).ToArray();
        Assert.All(services, service => Assert.Equal("never", service["pull_policy"].ToString()));
        Assert.All(
            services.GroupBy(service => service["image"].ToString()),
            image => Assert.Single(image, service => service.Children.ContainsKey("build")));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void The_Containerfile_copies_only_existing_files()
    {
        var sources = File.ReadLines(DeploymentFiles.PathOf("Containerfile.dockerignore"))
            .Where(line => line.StartsWith('!') && line != "!.git")
            .Select(line => line[1..])
            .ToArray();
        Assert.NotEmpty(sources);
        Assert.All(sources, source => Assert.True(Path.Exists(Repository.PathOf(source)), source));
    }

    // Unlike Docker, podman refuses a pattern that matches no file, such as .git in an archive of the sources.
    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void The_Containerfile_names_no_file_that_the_sources_may_lack() => Assert.Equal(
        ["COPY . ."],
        DeploymentFiles.InstructionsOf("source").Where(line => line.StartsWith("COPY ", StringComparison.Ordinal)));
}
