using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Promises.Fronts;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Promises;

/// <summary>Runs each promise of the manual on every layout and through every front, and compares with the table of differences.</summary>
public sealed class PromiseTests(ITestOutputHelper output)
{
    private readonly DifferenceTable table = DifferenceTable.Read();

    public static TheoryData<Layout> Layouts => [.. Enum.GetValues<Layout>()];

    [Theory]
    [MemberData(nameof(Layouts))]
    public async Task Each_promise_holds_for_each_front_except_for_the_listed_differences(Layout layout)
    {
        await using var site = new PromiseCluster(output, layout);
        await site.StartAsync();
        var surprises = new List<string?>();

        var combinations = KeyPromises.All.SelectMany(promise => Front.All.Select(front => (promise, front))).ToArray();
        var arrivals = Array.ConvertAll(combinations, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var moved = layout == Layout.Moving ? MoveAfterAsync(site, arrivals) : Task.CompletedTask;
        surprises.AddRange(await Task.WhenAll(combinations.Select(async (one, index) =>
        {
            var surprise = await TryAsync(site, layout, one.promise, one.front, () =>
            {
                arrivals[index].TrySetResult();
                return moved;
            });
            arrivals[index].TrySetResult();
            return surprise;
        })));
        await moved;

        foreach (var promise in NodePromises.All)
        {
            await promise.PrepareAsync(site);
            foreach (var front in Front.All)
            {
                surprises.Add(await TryAsync(site, layout, promise, front, () => Task.CompletedTask));
            }
        }

        Assert.True(surprises.TrueForAll(surprise => surprise is null), string.Join('\n', surprises.OfType<string>()));
    }

    [Fact]
    public void The_table_lists_exactly_the_promises_and_layouts_and_fronts_that_this_suite_tests()
    {
        var promises = KeyPromises.All.Concat(NodePromises.All).Select(promise => promise.Name).ToArray();
        var layouts = Enum.GetValues<Layout>().Select(DifferenceTable.NameOf).ToArray();
        var fronts = Front.All.Select(front => front.Name).ToArray();

        Assert.Empty(table.Promises.Except(promises).Concat(table.Layouts.Except(layouts)).Concat(table.Fronts.Except(fronts)));
        Assert.All(
            promises.Concat(layouts).Concat(fronts),
            name => Assert.Contains($"**{name}**", DifferenceTable.Page, StringComparison.Ordinal));
    }

    private static async Task MoveAfterAsync(PromiseCluster site, TaskCompletionSource[] arrivals)
    {
        await Task.WhenAll(arrivals.Select(arrival => arrival.Task));
        await site.MoveAsync();
    }

    /// <summary>Returns null if the result is the one that the table names.</summary>
    private async Task<string?> TryAsync(PromiseCluster site, Layout layout, Promise promise, FrontKind kind, Func<Task> moveAsync)
    {
        var named = table.ResultsOf(promise.Name, layout, kind.Name);
        var what = $"{promise.Name} through {kind.Name}";
        try
        {
            await using var front = kind.Open(site);
            await promise.CheckAsync(new PromiseCase(site, front, await site.RootForAsync(front.Node), what.Replace(' ', '-'), moveAsync));
            return named.Length == 0 ? null : $"{what}: holds, but the table says '{named[0]}'";
        }
        catch (DifferenceException difference)
        {
            return named.Contains(difference.Result) ? null : $"{what}: the table lacks {difference.Message}";
        }
        catch (Exception failure)
        {
            return $"{what}: {failure}";
        }
    }
}
