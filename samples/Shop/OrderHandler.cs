using Keva.Client;

namespace Shop;

internal sealed record Order(string Product);

/// <summary>Counts each order exactly once, even if an instance dies in the middle of the job.</summary>
internal sealed class OrderHandler : IKevaJobHandler<Order>
{
    // Stands in for slow work, such as a payment.
    private static readonly TimeSpan Slowness = TimeSpan.FromSeconds(1);

    public async Task HandleAsync(KevaJob<Order> job, CancellationToken cancellationToken)
    {
        await Task.Delay(Slowness, cancellationToken);
        await job.FinishAsync(new KevaTransaction { Then = [KevaCommand.Increment($"shop/sold/{job.Value.Product}")] });
    }
}
