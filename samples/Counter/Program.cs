using Akka.Cluster.Hosting;
using Akka.Hosting;
using Counter;
using Keva.Node.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
#if PETABRIDGE_CMD
using Microsoft.Extensions.Configuration;
using Petabridge.Cmd.Cluster;
using Petabridge.Cmd.Host;
#endif

// dotnet run -- --config-file keva.toml --node-identity host1 --working-directory workdir1
var builder = Host.CreateApplicationBuilder(args);
var node = new StartOptions
{
    ConfigFile = builder.Configuration["config-file"],
    NodeIdentity = builder.Configuration["node-identity"],
    WorkingDirectory = builder.Configuration["working-directory"],
};

builder.Services.AddKeva(node);
builder.Services.AddAkka("counter", akka =>
{
    // Keva forms the Akka cluster, so the application needs no remoting, no seed nodes and no split brain resolver.
    akka.WithKeva(node).WithSingleton<Ticker>("ticker", (_, _, resolver) => resolver.Props<Ticker>());
#if PETABRIDGE_CMD

    // Petabridge.Cmd asks for no password, and by default listens on all interfaces.
    akka.AddPetabridgeCmd(
        new PetabridgeCmdOptions { Host = "127.0.0.1", Port = builder.Configuration.GetValue("pbm-port", 9110) },
        commands => commands.RegisterCommandPalette(ClusterCommands.Instance));
#endif
});

await builder.Build().RunAsync();
