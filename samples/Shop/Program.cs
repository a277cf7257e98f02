using Keva.Client;
using Keva.DistributedLock;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using Shop;
using ZiggyCreatures.Caching.Fusion;

var builder = WebApplication.CreateBuilder(args);
builder.Configuration.AddKeva("shop/settings/");                                           // settings that change while it runs
builder.Services.AddKevaClient();
builder.Services.AddKevaCache();                                                           // HybridCache's store, shared by all instances
builder.Services.AddFusionCache().WithSystemTextJsonSerializer().WithRegisteredDistributedCache().WithKevaBackplane().AsHybridCache();
builder.Services.AddKevaRateLimiter("shop", limit => limit.PermitLimit = 100);             // a minute, for all instances together
builder.Services.AddDataProtection().PersistKeysToKeva("shop/data-protection/");           // instances can read each other's cookies
builder.Services.AddSingleton<IDistributedLockProvider, KevaDistributedSynchronizationProvider>();
builder.Services.AddKevaWorker<Order, OrderHandler>("orders");                             // all instances share the jobs
builder.Services.AddSingleton<PriceList>();

var app = builder.Build();
app.UseRateLimiter();

app.MapGet("/", (IConfiguration settings) => settings["Greeting"] ?? "Welcome.");

// All instances share the cached price, so the slow price list is asked for it only once a minute.
app.MapGet("/prices/{product}", async (string product, HybridCache cache, PriceList prices, CancellationToken cancellation) =>
    await cache.GetOrCreateAsync(
        $"price/{product}",
        async token => await prices.FindAsync(product, token),
        new HybridCacheEntryOptions { Expiration = TimeSpan.FromMinutes(1) },
        cancellationToken: cancellation)).RequireRateLimiting("shop");

// Every instance drops its local copy.
app.MapDelete("/prices/{product}", (string product, HybridCache cache, CancellationToken cancellation) =>
    cache.RemoveAsync($"price/{product}", cancellation));

// While any instance is importing, further import requests get 409.
app.MapPost("/import", async (IDistributedLockProvider locks, PriceList prices, CancellationToken cancellation) =>
{
    await using var mine = await locks.TryAcquireLockAsync("shop/import", cancellationToken: cancellation);
    return mine is null ? Results.Conflict("Another import is under way.") : Results.Ok(await prices.ImportAsync(cancellation));
});

// Returns the job's id at once. The order stays in the queue until an instance has handled it.
app.MapPost("/orders/{product}", (string product, KevaQueue<Order> orders) => orders.AddAsync(new Order(product)));

app.Run();
