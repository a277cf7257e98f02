using Keva.Cluster.Tests.Promises.Fronts;

namespace Keva.Cluster.Tests.Promises;

/// <summary>Runs each promise of the manual on every layout, through every front, and beside other features.</summary>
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

        foreach (var circumstance in Circumstance.All)
        {
            surprises.AddRange(await TryKeyPromisesAsync(site, layout, circumstance));
            await site.RemoveBallastAsync();
        }

        foreach (var promise in NodePromises.All)
        {
            await promise.PrepareAsync(site);
            foreach (var front in Front.All)
            {
                surprises.Add(await TryAsync(site, layout, Circumstance.Ordinary, promise, front, () => Task.CompletedTask));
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
        var circumstances = Circumstance.All.Select(circumstance => circumstance.Name).ToArray();

        Assert.Empty(table.Circumstances.Except(circumstances));
        Assert.Empty(table.Promises.Except(promises).Concat(table.Layouts.Except(layouts)).Concat(table.Fronts.Except(fronts)));
        Assert.All(
            promises.Concat(circumstances).Concat(layouts).Concat(fronts),
            name => Assert.Contains($"**{name}**", DifferenceTable.Page, StringComparison.Ordinal));
    }

    private static async Task BeginAfterAsync(PromiseCluster site, Circumstance circumstance, TaskCompletionSource[] arrivals)
    {
        await Task.WhenAll(arrivals.Select(arrival => arrival.Task));
        await circumstance.BeginAsync(site);
    }

    /// <summary>Runs all promises about keys at the same time. Returns null for each result that the table names.</summary>
    private async Task<string?[]> TryKeyPromisesAsync(PromiseCluster site, Layout layout, Circumstance circumstance)
    {
        var combinations = KeyPromises.All.SelectMany(promise => Front.All.Select(front => (promise, front))).ToArray();
        try
        {
            await circumstance.PrepareAsync(site);
        }
        catch (DifferenceException refusal)
        {
            var isNamed = combinations.All(one =>
                table.ResultsOf(one.promise.Name, circumstance, layout, one.front.Name).Contains(refusal.Result));
            return [isNamed ? null : $"{circumstance.Name}: the table lacks {refusal.Message}"];
        }

        var arrivals = Array.ConvertAll(combinations, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var begun = BeginAfterAsync(site, circumstance, arrivals);
        var surprises = await Task.WhenAll(combinations.Select(async (one, index) =>
        {
            var surprise = await TryAsync(site, layout, circumstance, one.promise, one.front, () =>
            {
                arrivals[index].TrySetResult();
                return begun;
            });
            arrivals[index].TrySetResult();
            return surprise;
        }));
        await begun;
        return surprises;
    }

    /// <summary>Returns null if the result is the one that the table names.</summary>
    private async Task<string?> TryAsync(
        PromiseCluster site, Layout layout, Circumstance circumstance, Promise promise, FrontKind kind, Func<Task> midwayAsync)
    {
        var named = table.ResultsOf(promise.Name, circumstance, layout, kind.Name);
        var what = $"{circumstance.Name} {promise.Name} through {kind.Name}";
        try
        {
            await using var front = kind.Open(site);
            var root = await site.RootForAsync(front.Node) + circumstance.Folder;
            await promise.CheckAsync(new PromiseCase(site, front, root, what.Replace(' ', '-'), midwayAsync));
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
