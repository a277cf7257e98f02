using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Keva.Client;
using Keva.Coordination;
using Wallets;

// dotnet run -- --urls http://127.0.0.1:5001 --port 4001 --seed 4001
var builder = WebApplication.CreateBuilder(args);
var port = builder.Configuration.GetValue("port", 4001);
var seed = builder.Configuration.GetValue("seed", 4001);
builder.Services.AddKevaClient();
builder.Services.AddAkka("wallets", (akka, services) =>
{
    // After a network partition, the side that gets the lease survives. Leases also keep each shard on one node, even if the nodes disagree
    // about the membership.
    var lease = new KevaLeaseOption { HeartbeatTimeout = TimeSpan.FromSeconds(20), HeartbeatInterval = TimeSpan.FromSeconds(2) };
    var keva = services.GetRequiredService<KevaClient>();
    akka.WithRemoting("127.0.0.1", port)
        .WithKevaLease(lease)
        .WithClustering(new ClusterOptions
        {
            SeedNodes = [$"akka.tcp://wallets@127.0.0.1:{seed}"],
            SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease },
        })
        .WithShardRegion<Wallet>(
            "wallet",
            owner => Props.Create(() => new Wallet(owner, keva)),
            Wallet.Extractor,
            new ShardOptions { LeaseImplementation = lease });
});

var app = builder.Build();

// curl -X POST http://127.0.0.1:5001/wallets/ann/10
app.MapPost(
    "/wallets/{owner}/{amount:long}",
    async (string owner, long amount, IRequiredActor<Wallet> wallets, CancellationToken cancellation) =>
    {
        try
        {
            return Results.Ok(await wallets.ActorRef.Ask<long>(new Move(owner, amount), TimeSpan.FromSeconds(10), cancellation));
        }
        catch (InvalidOperationException exception)
        {
            return Results.Problem(exception.Message, statusCode: StatusCodes.Status409Conflict);
        }
        catch (Exception exception) when (exception is AskTimeoutException or KevaException)
        {
            // The money may have been moved, or may still be moved. Check the balance before you retry.
            return Results.Problem(exception.Message, statusCode: StatusCodes.Status504GatewayTimeout);
        }
    });

app.Run();
