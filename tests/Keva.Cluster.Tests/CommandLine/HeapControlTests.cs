using Keva.Cli.Hosting;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class HeapControlTests
{
    private const long Mebibyte = 1 << 20;

    private readonly HeapControl control = new();
    private long allocated;

    [Fact]
    public void A_heap_that_grows_only_with_its_data_triggers_no_collection() => Assert.All(
        Enumerable.Range(0, 100).Select(step => Poll(heap: 50 + (10 * step), data: 10 * step, isBusy: true)),
        action => Assert.Equal(HeapAction.None, action));

    [Theory]
    [InlineData(100, 100)]
    [InlineData(4000, 510)]
    public void A_busy_node_collects_in_the_background_when_its_garbage_reaches_a_share_of_its_data(int data, int garbage)
    {
        var steps = Enumerable.Range(0, 100).TakeWhile(step => Poll(heap: data + (10 * step), data, isBusy: true) == HeapAction.None);

        Assert.Equal(garbage, 10 * steps.Count());
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(500, 0)]
    public void After_a_deletion_an_idle_node_collects_once_and_compacts_only_a_small_heap(int remaining, int compactions)
    {
        Poll(heap: 1020, data: 1000, isBusy: true);
        Assert.Equal(HeapAction.CollectInBackground, Poll(heap: 1020, remaining, isBusy: false));

        var later = Enumerable.Range(0, 60).Select(_ => Poll(heap: remaining + 20, remaining, isBusy: false));

        Assert.Equal(Enumerable.Repeat(HeapAction.Compact, compactions), later.Where(action => action != HeapAction.None));
    }

    [Fact]
    public void A_busy_node_that_makes_garbage_slowly_collects_early()
    {
        var steps = Enumerable.Range(0, 1000).TakeWhile(step => Poll(heap: 10 + (step / 20), data: 10, isBusy: true) == HeapAction.None);

        Assert.Equal(9, steps.Count() / 20);
    }

    private HeapAction Poll(long heap, long data, bool isBusy) =>
        control.Tick(heap * Mebibyte, data * Mebibyte, allocated += isBusy ? 10 * Mebibyte : 0);
}
