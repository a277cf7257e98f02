using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;

namespace Keva.Tests.Node.Hosting;

public sealed class MemoryPlanTests
{
    private const long Mebibyte = 1 << 20;

    [Theory]
    [InlineData(100, true, 10)]
    [InlineData(384, true, 153)]
    [InlineData(3072, true, 1766)]
    [InlineData(3072, false, 844)]
    public void The_default_data_limit_depends_on_heap_size_and_hosting_mode(long heap, bool ownsProcess, long limit) =>
        Assert.Equal(limit, PlanFor(heap, ownsProcess).Budgets.MaxDataBytes / Mebibyte);

    [Fact]
    public void Only_a_small_heap_lowers_the_limits_and_the_largest_value_still_fits()
    {
        Assert.Empty(PlanFor(16_384, ownsProcess: true).Lowered);
        Assert.NotEmpty(PlanFor(384, ownsProcess: true).Lowered);
        Assert.True(PlanFor(384, ownsProcess: true, "store.max-value-bytes=12MiB").Settings.Http.MaxQueuedBytes > 24 * Mebibyte);
    }

    [Fact]
    public void A_data_limit_too_high_for_the_memory_is_applied_and_flagged()
    {
        var plan = PlanFor(384, ownsProcess: true, "store.max-bytes=300MiB");

        Assert.Equal((300 * Mebibyte, true), (plan.Budgets.MaxDataBytes, plan.IsLimitTooHigh));
        Assert.False(PlanFor(384, ownsProcess: true, "store.max-bytes=100MiB").IsLimitTooHigh);
    }

    [Fact]
    public void A_nested_eviction_prefix_is_dropped() => Assert.Equal(
        ["cache/", "tmp/"],
        PlanFor(384, ownsProcess: true, "store.evict-prefixes=cache/a/, cache/,tmp/").Budgets.EvictPrefixes.Select(Encoding.UTF8.GetString),
        StringComparer.Ordinal);

    [Theory]
    [InlineData("store.evict-prefixes=cache/,", "empty prefix")]
    [InlineData("store.evict-prefixes=[\"cache/\"]", "commas")]
    [InlineData("store.max-bytes=half", "must be auto, or a size")]
    public void A_malformed_capacity_setting_is_refused_with_the_reason(string setting, string reason) => Assert.Contains(
        reason, Assert.Single(SettingsLoader.Load(new StartOptions { Set = [setting] }).Problems).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(384, 10_000, 8)]
    [InlineData(8000, 1000, 1024)]
    public void Connections_share_an_eighth_of_the_memory_for_their_input(long heap, int connections, long kibibytes) => Assert.Equal(
        kibibytes, PlanFor(heap, ownsProcess: true, $"http.max-connections={connections}").Budgets.ConnectionInputBytes >> 10);

    private static MemoryPlan PlanFor(long heapMebibytes, bool ownsProcess, params string[] settings) =>
        new(SettingsLoader.Load(new StartOptions { Set = [.. settings] }).Settings!, heapMebibytes * Mebibyte, ownsProcess);
}
