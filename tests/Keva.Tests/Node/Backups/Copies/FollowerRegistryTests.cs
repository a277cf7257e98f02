using Keva.Api;
using Keva.Node.Backups.Copies;
using Keva.Node.Gateway;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Backups.Copies;

public sealed class FollowerRegistryTests
{
    private const int MaxAgeSeconds = 3600;

    private readonly ScriptedKeyValueService store = new();
    private readonly FollowerRegistry registry;

    public FollowerRegistryTests() => registry = new FollowerRegistry(store, TimeProvider.System);

    [Fact]
    public async Task A_further_follower_replaces_the_oldest_overdue_one_and_never_a_current_one()
    {
        Assert.Null(await ReportAsync("overdue", ageSeconds: 2 * MaxAgeSeconds));
        Assert.Null(await ReportAsync("oldest", ageSeconds: 3 * MaxAgeSeconds));
        for (var number = 2; number < FollowerRegistry.MaxFollowers; number++)
        {
            Assert.Null(await ReportAsync(FormattableString.Invariant($"current{number}")));
        }

        Assert.Null(await ReportAsync("new1"));
        Assert.Equal(KevaError.NotFound, (await registry.RetireAsync("oldest"))?.Error);
        Assert.Null(await ReportAsync("new2"));
        Assert.Equal(KevaError.PreconditionFailed, (await ReportAsync("new3"))?.Error);
    }

    private Task<KevaFailure?> ReportAsync(string name, int ageSeconds = 0) =>
        registry.ReportAsync(name, new FollowerReportModel(store.View.ClusterId!, 1000L * ageSeconds, MaxAgeSeconds, Problem: null));
}
