using System.Reflection;
using System.Runtime.Loader;
using Akka.Hosting;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Mono.Cecil;

namespace Keva.Tests.Node.Hosting;

/// <summary>An application has overridden the range in Keva's package, and brings Akka.NET 1.6.</summary>
public sealed class AkkaVersionTests(AkkaVersionTests.LaterAkka later) : IClassFixture<AkkaVersionTests.LaterAkka>
{
    [Theory]
    [InlineData(nameof(StartWithAddKevaAsync))]
    [InlineData(nameof(StartWithKevaAsync))]
    [InlineData(nameof(StartTestNodeAsync))]
    public async Task A_node_refuses_to_start_on_Akka_1_6_and_names_both_versions(string way)
    {
        var directory = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        var start = later.LoadFromAssemblyName(typeof(AkkaVersionTests).Assembly.GetName())
            .GetType(typeof(AkkaVersionTests).FullName!)!
            .GetMethod(way, BindingFlags.NonPublic | BindingFlags.Static)!
            .CreateDelegate<Func<string, Task>>();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => start(directory));

        // The other context has its own copy of the exception's type.
        Assert.Equal(typeof(KevaConfigurationException).FullName, refusal.GetType().FullName);
        Assert.StartsWith("Akka.NET 1.6.0: ", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("Akka.NET 1.5", refusal.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory));
    }

    private static Task StartWithAddKevaAsync(string directory) => StartHostAsync(services => services.AddKeva(OptionsFor(directory)));

    private static Task StartWithKevaAsync(string directory) => StartHostAsync(services => services
        .AddAkka("app", akka => akka.WithKeva(OptionsFor(directory)))
        .AddKeva(OptionsFor(directory)));

    private static async Task StartTestNodeAsync(string _)
    {
        await using var node = await KevaTestNode.StartAsync();
    }

    private static StartOptions OptionsFor(string directory) => new() { WorkingDirectory = directory };

    private static async Task StartHostAsync(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        configure(builder.Services);
        using var host = builder.Build();
        await host.StartAsync();
    }

    /// <summary>
    /// Loads Keva and Akka.NET a second time. These copies of Akka.NET have the version 1.6, and lack the <c>int</c> property
    /// <c>UniqueAddress.Uid</c>, as 1.6 does.
    /// </summary>
    public sealed class LaterAkka : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName assemblyName)
        {
            var name = assemblyName.Name!;
            var path = Path.Combine(AppContext.BaseDirectory, name + ".dll");
            if (name is "Akka" or "Akka.Cluster")
            {
                return LoadChanged(path);
            }

            return name.Split('.')[0] is "Akka" or "Keva" ? LoadFromAssemblyPath(path) : null;
        }

        private Assembly LoadChanged(string path)
        {
            using var resolver = new DefaultAssemblyResolver();
            resolver.AddSearchDirectory(AppContext.BaseDirectory);
            using var assembly = AssemblyDefinition.ReadAssembly(path, new ReaderParameters { AssemblyResolver = resolver });
            assembly.Name.Version = new Version(1, 6, 0, 0);
            if (assembly.MainModule.GetType("Akka.Cluster.UniqueAddress") is { } address)
            {
                address.Methods.Single(method => method.Name == "get_Uid").Name = "get_FormerUid";
            }

            using var image = new MemoryStream();
            assembly.Write(image);
            image.Position = 0;
            return LoadFromStream(image);
        }
    }
}
