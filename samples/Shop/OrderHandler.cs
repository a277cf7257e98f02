using Keva.Client;

namespace Shop;

internal sealed record Order(string Product);

/// <summary>Counts each order exactly once, even if an instance dies in the middle of the job.</summary>
internal sealed class OrderHandler : IKevaJobHandler<Order>
{
    public Task HandleAsync(KevaJob<Order> job, CancellationToken cancellationToken) =>
        job.FinishAsync(new KevaTransaction { Then = [KevaCommand.Increment($"shop/sold/{job.Value.Product}")] });
}
