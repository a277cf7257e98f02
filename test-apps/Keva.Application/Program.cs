using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Keva.Application;
using Keva.Node.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

ActorSystem? embedding = null;

// Exit when the standard input closes, so that this process ends if the tests are killed.
new Thread(() =>
{
    while (Console.In.ReadLine() is { } order)
    {
        if (embedding is not null)
        {
            ClusterOrders.Execute(Akka.Cluster.Cluster.Get(embedding), order);
        }

        ExternalKevaMode.Execute(order);
    }

    Environment.Exit(1);
})
{ IsBackground = true }.Start();

if (args is ["work", var queue, var addresses])
{
    await QueueWorkerMode.RunAsync(queue, addresses);
    return;
}

if (args is ["count"])
{
    await CounterMode.RunAsync();
    return;
}

if (args is ["serve", var cluster, var sessionTime])
{
    await ServiceMode.RunAsync(cluster, TimeSpan.Parse(sessionTime, CultureInfo.InvariantCulture));
    return;
}

if (args is ["contend", var url, var nodes])
{
    await Contender.RunAsync(url, nodes);
    return;
}

var given = args.Skip(1).Chunk(2).ToLookup(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
var builder = Host.CreateApplicationBuilder();
if (Environment.GetEnvironmentVariable("KEVA_OUTSIDE") is not null)
{
    builder.Services.AddAkka(
        "app", akka => ExternalKevaMode.Configure(akka, given["--keva-address"].Single(), given["--join"].Single().Split(',')));
    await builder.Build().RunAsync();
    return;
}

var options = new StartOptions
{
    ConfigFile = given["--config-file"].SingleOrDefault(),
    NodeIdentity = given["--node-identity"].Single(),
    WorkingDirectory = given["--working-directory"].Single(),
    KevaAddress = given["--keva-address"].SingleOrDefault(),
    UserAddress = given["--user-address"].SingleOrDefault(),
    Join = [.. given["--join"].SelectMany(seeds => seeds.Split(','))],
    NewCluster = true,
    Set = [.. given["--set"]],
};

builder.Services.AddAkka("app", akka => akka
    .WithKeva(options)
    .WithClustering(new ClusterOptions { Roles = ["worker"], SeedNodes = ["akka.tcp://app@127.0.0.1:9"] })
    .WithSingleton<WriterSingleton>("only-one", (_, _, resolver) => resolver.Props<WriterSingleton>())
    .WithActors((system, _) =>
    {
        embedding = system;
        system.ActorOf(Props.Create<MemberList>(), "members");
        system.ActorOf(Props.Create<LargeMessageSender>(), "parcels");
    }));
builder.Services.AddKeva(options);
await builder.Build().RunAsync();
