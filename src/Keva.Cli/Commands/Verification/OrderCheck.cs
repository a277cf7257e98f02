using System.Globalization;
using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Writes one key and at once another, in random Raft groups and through random nodes. Each write must get a higher revision than its
/// <c>Keva-After</c> names. A node that ignores the header promises nothing, so its answers do not count.
/// </summary>
internal sealed class OrderCheck(IReadOnlyList<VerifiedGroup> groups, TimeProvider clock)
{
    // Spread keys need several names to reach several parts.
    private const int KeysPerGroup = 8;

    private readonly Random random = new(0);

    /// <summary>How many writes got a higher revision than they named.</summary>
    public long OrderedWrites { get; private set; }

    /// <summary>The first contradiction; null if there is none.</summary>
    public string? Contradiction { get; private set; }

    public async Task RunAsync(Requester requester, NodeBalancer nodes, TimeSpan interval, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && Contradiction is null)
        {
            for (var written = 0; written < 2 && nodes.Serving is { Count: > 0 } serving; written++)
            {
                var node = serving[random.Next(serving.Count)];
                await WriteAsync(requester.ForNodes([new Uri(node.Url.TrimEnd('/'))]), node.Name);
            }

            await Task.Delay(interval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Record(string key, string node, HttpResponseMessage answer)
    {
        var after = SeenRevision.Read(answer, SeenRevision.AfterHeader);
        var revision = SeenRevision.Read(answer, SeenRevision.RevisionHeader);
        if (after > 0 && revision > after)
        {
            OrderedWrites++;
        }
        else if (after > 0)
        {
            Contradiction ??= string.Create(
                CultureInfo.InvariantCulture, $"{key} was written through {node} after revision {after}, but got revision {revision}");
        }
    }

    /// <summary>Cannot be cancelled, because a write under way could outlive the deletion of the run's keys.</summary>
    private async Task WriteAsync(Requester requester, string node)
    {
        var prefix = groups[random.Next(groups.Count)].Prefix;
        var key = string.Create(CultureInfo.InvariantCulture, $"{prefix}order-{random.Next(KeysPerGroup)}");
        var path = $"{KeyRequests.PathOf(key)}?ttl={RequestText.FormatDuration(VerifiedNode.TimeToLive)}";
        try
        {
            var write = new NodeRequest("set", HttpMethod.Put, path) { Body = "0"u8.ToArray() };
            using var answer = await requester.OpenAsync(write, CancellationToken.None);
            Record(key, node, answer);
        }
        catch (KevaException)
        {
            // The run's clients notice and report a node that fails.
        }
    }
}
