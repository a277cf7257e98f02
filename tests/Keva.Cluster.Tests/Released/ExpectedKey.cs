using System.Net;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>A key that must exist. If the value is null, the key must not exist.</summary>
internal sealed record ExpectedKey(string Key, byte[]? Value, long Revision)
{
    private const int RequestsAtATime = 8;

    /// <param name="read">Reads a key through the node.</param>
    public static Task AssertAllAsync(NodeUnderTest node, IEnumerable<ExpectedKey> keys, Func<string, Task<Answer>> read) =>
        Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = RequestsAtATime }, async (key, _) =>
        {
            var answer = await read(key.Key);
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
}
