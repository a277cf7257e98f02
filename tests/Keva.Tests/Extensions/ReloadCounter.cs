using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Keva.Tests.Extensions;

/// <summary>Counts the change notifications of a configuration.</summary>
internal sealed class ReloadCounter : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim reloads = new(0);
    private readonly IDisposable registration;

    public ReloadCounter(IConfiguration configuration) =>
        registration = ChangeToken.OnChange(configuration.GetReloadToken, () => reloads.Release());

    /// <summary>The number of reloads that the test has not awaited yet.</summary>
    public int Left => reloads.CurrentCount;

    public async Task NextAsync() => Assert.True(await reloads.WaitAsync(Deadline), "the configuration does not change");

    public void Dispose()
    {
        registration.Dispose();
        reloads.Dispose();
    }
}
