using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>All packages of the build that is under test, made once for the tests of this collection.</summary>
[CollectionDefinition(Name)]
public sealed class PackedPackages : IAsyncLifetime, ICollectionFixture<PackedPackages>
{
    public const string Name = "Packages";

    private readonly TemporaryDirectory directory = new();

    public string Directory => directory.Path;

    public IReadOnlyList<string> Files => System.IO.Directory.GetFiles(Directory, "*.nupkg");

    /// <summary>A nuget.config whose only source is these packages.</summary>
    public string OnlySource =>
        $"<configuration><packageSources><clear /><add key='packed' value='{Directory}' /></packageSources></configuration>";

    public async ValueTask InitializeAsync()
    {
        if (OperatingSystem.IsLinux())
        {
            await DotnetProgram.RunAsync("pack Keva.sln", Directory);
        }
    }

    public ValueTask DisposeAsync()
    {
        directory.Dispose();
        return ValueTask.CompletedTask;
    }
}
