using System.Globalization;
using Etcdserverpb;
using Keva.Cluster.Tests.Harness;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>The watchers of one prefix share encoded events, but each watcher gets what it has asked for.</summary>
public sealed class SharedEventsTests(EtcdNode shared) : IClassFixture<EtcdNode>, IDisposable
{
    private static readonly int[] ValueLengths = [1, 900, 10_000, 2, 3];

    private readonly EtcdConnection etcd = new(shared.Cluster.Nodes[0].EtcdAddress);

    public void Dispose() => etcd.Dispose();

    [Fact]
    public async Task Each_watch_of_a_stream_gets_its_own_id_its_own_keys_and_previous_values_only_on_request()
    {
        const int Watches = 12;
        await WriteAsync("grpc", "");
        using var stream = await etcd.WatchAsync("grpc/", "grpc0");
        for (var id = 1; id < Watches; id++)
        {
            var end = id % 3 == 1 ? "grpc/b" : "grpc0";
            await stream.CreateAsync(new() { Key = Bytes("grpc/"), RangeEnd = Bytes(end), PrevKv = id % 3 == 2 });
        }

        foreach (var (length, previous) in ValueLengths.Zip(ValueLengths.Prepend(0)))
        {
            var revision = await WriteAsync("grpc", new string('x', length));
            var waiting = Enumerable.Range(0, Watches).ToHashSet();
            while (waiting.Count > 0)
            {
                var answer = await stream.NextAsync();
                string[] keys = answer.WatchId % 3 == 1 ? ["grpc/a"] : ["grpc/a", "grpc/b"];
                Assert.True(waiting.Remove((int)answer.WatchId));
                Assert.Equal(revision, answer.Header.Revision);
                Assert.Equal(
                    keys.Select(key => (key, length, answer.WatchId % 3 == 2 ? previous : (int?)null)),
                    answer.Events.Select(one => (one.Kv.Key.ToStringUtf8(), one.Kv.Value.Length, one.PrevKv?.Value.Length)));
            }
        }
    }

    [Fact]
    public async Task Many_HTTP_watchers_get_the_same_events_as_one_that_reads_the_history()
    {
        using var http = new HttpClient { BaseAddress = new Uri(shared.Cluster.Nodes[0].Url) };
        var since = await WriteAsync("http", "");
        var live = await Task.WhenAll(Enumerable.Range(0, 20).Select(OpenAsync));
        foreach (var length in ValueLengths)
        {
            // Escaping makes even the short values longer than one write to the connection.
            await WriteAsync("http", new string('\u0001', length));
        }

        string[] replayed = [await ReadEventsAsync(await OpenAsync(0)), await ReadEventsAsync(await OpenAsync(1))];

        Assert.NotEqual(replayed[0], replayed[1]);
        Assert.Equal(live.Select((_, number) => replayed[number % 2]), await Task.WhenAll(live.Select(ReadEventsAsync)));

        Task<Stream> OpenAsync(int number) => http.GetStreamAsync(string.Create(
            CultureInfo.InvariantCulture, $"/v1/storage/watch?prefix=http/&since={since}&previous={(number % 2 == 0 ? "false" : "true")}"));
    }

    /// <summary>Leaves out the ids without an event, because the node sends them at any time.</summary>
    private static async Task<string> ReadEventsAsync(Stream stream)
    {
        using var reader = new StreamReader(stream);
        var events = new List<string>();
        var lines = new List<string>();
        while (events.Count < 2 * ValueLengths.Length)
        {
            lines.Add(await reader.ReadLineAsync().WaitAsync(Eventually.Deadline) ?? throw new EndOfStreamException());
            if (lines[^1].Length == 0)
            {
                events.AddRange(lines.Count > 2 ? [string.Join('\n', lines)] : []);
                lines.Clear();
            }
        }

        return string.Concat(events);
    }

    private async Task<long> WriteAsync(string folder, string value)
    {
        return (await etcd.Keys.TxnAsync(new TxnRequest { Success = { Put("a"), Put("b") } })).Header.Revision;

        RequestOp Put(string name) => new() { RequestPut = new() { Key = Bytes($"{folder}/{name}"), Value = Bytes(value) } };
    }
}
