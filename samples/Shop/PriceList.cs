namespace Shop;

/// <summary>Stands in for a slow source, such as a database or an external service.</summary>
internal sealed class PriceList
{
    private static readonly TimeSpan Slowness = TimeSpan.FromSeconds(1);

    public async Task<string> FindAsync(string product, CancellationToken cancellation)
    {
        await Task.Delay(Slowness, cancellation);
        return $"{product} costs {product.Length} € (as of {DateTime.UtcNow:HH:mm:ss.fff})";
    }

    public async Task<string> ImportAsync(CancellationToken cancellation)
    {
        await Task.Delay(Slowness, cancellation);
        return "imported";
    }
}
