using System.Globalization;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.Capacity;

/// <summary>The steps that tests of a full store share.</summary>
internal static class FullStoreSteps
{
    /// <summary>With these settings, a follower that has missed a few writes needs a snapshot.</summary>
    public static readonly string[] ShortLog = ["raft.retained-log-entries=10", "journal.checkpoint-interval=300ms"];

    public static byte[] ValueOf(int bytes) => Encoding.ASCII.GetBytes(new string('v', bytes));

    /// <summary>Writes new keys over several connections until each connection gets 507. Returns how many keys were written.</summary>
    public static async Task<int> UntilRefusedAsync(IReadOnlyList<NodeUnderTest> nodes, string prefix, int valueBytes, int connections = 8)
    {
        var (value, next, written) = (ValueOf(valueBytes), 0, 0);
        await Task.WhenAll(Enumerable.Range(0, connections).Select(number => Task.Run(() => WriteAsync(nodes[number % nodes.Count]))));
        return written;

        async Task WriteAsync(NodeUnderTest node)
        {
            using var writer = new RetryingWriter(node);
            while (await writer.TrySetAsync($"{prefix}{Interlocked.Increment(ref next):d8}", value))
            {
                Interlocked.Increment(ref written);
            }
        }
    }

    public static Task<Answer> DeletePrefixAsync(this NodeUnderTest node, string prefix) =>
        node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=" + prefix);

    public static async Task<long> MetricAsync(this NodeUnderTest node, string name) =>
        (long)PrometheusParser.Parse((await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text)[name].Value();

    /// <summary>
    /// Waits until the absent follower needs a snapshot. The leader keeps the follower's entries for an election timeout, and trims its log
    /// only at the next checkpoint. So this method adds entries that change no key.
    /// </summary>
    public static Task WaitUntilLogIsTrimmedPastAsync(this NodeUnderTest leader, NodeUnderTest absent) => Eventually.BecomesTrueAsync(
        async () =>
        {
            // The follower may have stored a few entries without acknowledging them.
            const int Unacknowledged = 20;
            Assert.True((await leader.Client.DeleteAsync("none")).IsSuccess);
            var view = await leader.Client.ClusterAsync();
            var missed = view.CommitIndex - view[absent.Name].MatchIndex;
            return missed > Unacknowledged + await leader.MetricAsync("keva_server_log_entries");
        },
        $"{absent.Name} needs a snapshot");

    public static Task WaitUntilAcceptsAsync(this NodeUnderTest node, int valueBytes) => Eventually.BecomesTrueAsync(
        async () => (await node.Client.SetAsync("again", ValueOf(valueBytes))).IsSuccess, $"{node.Name} takes writes again");

    /// <summary>Opens a session, and takes a lock with it. Returns the session's id.</summary>
    public static async Task<string> LockAsync(this NodeUnderTest node, string name)
    {
        var opened = await node.Client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"1h"}"""u8.ToArray());
        Assert.True(opened.IsSuccess, opened.ToString());
        var session = opened.Json.GetProperty("id").GetString()!;
        var locked = await node.TryLockAsync(name, session);
        Assert.True(locked.IsSuccess, locked.ToString());
        return session;
    }

    public static Task<Answer> TryLockAsync(this NodeUnderTest node, string name, string session) =>
        node.Client.SendAsync(HttpMethod.Post, "/v1/locks/" + name, Encoding.UTF8.GetBytes($$"""{"session":"{{session}}"}"""));

    /// <summary>Members show their state hash only at certain entries of the log. So this method lengthens the log.</summary>
    public static async Task WaitForEqualStatesAsync(this ClusterUnderTest cluster)
    {
        var leader = await cluster.LeaderAsync();
        var before = (await leader.Client.ClusterAsync()).CommitIndex;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var members = (await (await cluster.LeaderAsync()).Client.ClusterAsync()).Members;
                var marks = members.Select(member => member.StateHash).Distinct(StringComparer.Ordinal).ToArray();
                if (marks.Any(mark => mark is not null && long.Parse(mark.Split('@')[1], CultureInfo.InvariantCulture) >= before))
                {
                    return marks.Length == 1;
                }

                await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => leader.Client.DeleteAsync("none")));
                return false;
            },
            "all members have the same state",
            2 * Eventually.Deadline);
    }
}
