using System.Net;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Released;

/// <summary>The current build can still open the data that each release wrote.</summary>
public sealed class ReleasedDataTests(ITestOutputHelper output)
{
    private const int RequestsAtATime = 8;

    /// <summary>All releases, and the one that is being made.</summary>
    public static TheoryData<string> All => [.. WithWritten.Select(directory => Path.GetFileName(directory)!)];

    private static IEnumerable<string> WithWritten =>
        Releases.Written is { } written ? Releases.Directories.Append(written) : Releases.Directories;

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_cluster_goes_on_with_all_that_a_release_had_acknowledged(string release)
    {
        var directory = WithWritten.Single(directory => Path.GetFileName(directory) == release);
        var archive = Path.Combine(directory, ReleasedData.FileName);
        if (directory == Releases.Written)
        {
            await ReleasedData.LeaveAsync(output, archive);
        }

        using var data = new TemporaryDirectory();
        await ReleasedData.UnpackAsync(archive, data.Path);
        await using var cluster = await ClusterUnderTest.StartAsync(output, directoryOf: data.Sub);
        await AssertAllIsThereAsync(cluster, ReleasedData.Expected);

        var written = new ExpectedKey("written by today's program", [1, 2, 3], ReleasedData.LastRevision + 1);
        Assert.Equal(written.Revision, (await cluster.Nodes[0].Client.SetAsync(written.Key, written.Value!)).Revision);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await AssertAllIsThereAsync(cluster, [.. ReleasedData.Expected, written]);
    }

    private static Task AssertAllIsThereAsync(ClusterUnderTest cluster, IReadOnlyList<ExpectedKey> keys) =>
        Task.WhenAll(cluster.Nodes.Select(async node =>
        {
            // After this read the node has all acknowledged writes, so the following reads can use its local state.
            Assert.True((await node.Client.GetAsync(keys[0].Key)).IsSuccess);
            await Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = RequestsAtATime }, async (key, _) =>
            {
                var answer = await node.Client.GetStaleAsync(key.Key);
                var isRight = key.Value is null
                    ? answer.Status == HttpStatusCode.NoContent
                    : answer.Status == HttpStatusCode.OK
                        && answer.Body.AsSpan().SequenceEqual(key.Value)
                        && answer.TaggedRevision == key.Revision;
                Assert.True(
                    isRight,
                    $"'{key.Key}' was {(key.Value is null ? "deleted" : $"set to {key.Value.Length} bytes")} in revision {key.Revision}; "
                    + $"{node.Name} answers {(int)answer.Status} with {answer.Body.Length} bytes of revision "
                    + $"{answer.Headers.GetValueOrDefault("ETag", "none")}");
            });
        }));
}
