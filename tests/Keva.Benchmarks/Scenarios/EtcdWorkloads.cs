using System.Diagnostics;
using System.Text;
using Keva.LoadGenerator.Grpc;

namespace Keva.Benchmarks.Scenarios;

/// <summary>What programs on etcd do most, besides single reads and writes. Each method returns operations per second.</summary>
/// <remarks>The numbers of the fields are those of <c>src/Keva.Etcd/etcd.proto</c>.</remarks>
internal sealed class EtcdWorkloads(int port) : IDisposable
{
    private const int InFlight = 64;
    private const int LeaseCount = 1000;
    private const int PageKeys = 500;
    private const int Watchers = 1000;
    private const int WatchStreams = 10;

    private static readonly byte[] Value = new byte[100];
    private static readonly ParallelOptions Parallelism = new() { MaxDegreeOfParallelism = InFlight };

    private readonly HttpClient client = new() { BaseAddress = new Uri(FormattableString.Invariant($"http://127.0.0.1:{port}")) };

    public Task PrepareAsync() => Parallel.ForAsync(0, LeaseCount, Parallelism, async (i, _) =>
    {
        await CallAsync("Lease/LeaseGrant", [.. Protobuf.Field(1, 3600), .. Protobuf.Field(2, i + 1)]);
        await PutAsync(FormattableString.Invariant($"page/{i:0000}"));
    });

    /// <summary>Like etcd's Go client, sends all renewals on one stream, without waiting for the answers in between.</summary>
    public async Task<double> RenewAsync(double seconds)
    {
        using var stream = new GrpcStream(client, "/etcdserverpb.Lease/LeaseKeepAlive");
        return LeaseCount * await RepeatAsync(seconds, async () =>
        {
            for (var lease = 1; lease <= LeaseCount; lease++)
            {
                await stream.SendAsync(Protobuf.Field(1, lease));
            }

            for (var lease = 1; lease <= LeaseCount; lease++)
            {
                Require(Protobuf.NumberOf((await stream.ReceiveAsync()).Span, 3) > 0, "a lease has ended");
            }
        });
    }

    public async Task<double> ReadPagesAsync(double seconds)
    {
        byte[] range = [.. Protobuf.Field(1, [.. "page/"u8]), .. Protobuf.Field(2, [.. "page0"u8]), .. Protobuf.Field(3, PageKeys)];
        var rates = await Task.WhenAll(Enumerable.Range(0, InFlight).Select(_ => RepeatAsync(
            seconds, async () => Require(await CallAsync("KV/Range", range) > PageKeys * Value.Length, "a page is short"))));
        return rates.Sum();
    }

    /// <summary>The next write begins when all watchers have the last one.</summary>
    public async Task<double> WriteToWatchersAsync(double seconds)
    {
        var streams = Enumerable.Range(0, WatchStreams).Select(_ => new GrpcStream(client, "/etcdserverpb.Watch/Watch")).ToList();
        try
        {
            for (var i = 0; i < Watchers; i++)
            {
                await streams[i % WatchStreams].SendAsync(Protobuf.Field(1, Protobuf.Field(1, [.. "watched"u8])));
                await streams[i % WatchStreams].ReceiveAsync();
            }

            return await RepeatAsync(seconds, () => Task.WhenAll([PutAsync("watched"), .. streams.Select(ReceiveEventsAsync)]));
        }
        finally
        {
            streams.ForEach(stream => stream.Dispose());
        }
    }

    public void Dispose() => client.Dispose();

    private static async Task ReceiveEventsAsync(GrpcStream stream)
    {
        for (var i = 0; i < Watchers / WatchStreams; i++)
        {
            Require(!Protobuf.BytesOf((await stream.ReceiveAsync()).Span, 11).IsEmpty, "a watch has sent something other than an event");
        }
    }

    private static async Task<double> RepeatAsync(double seconds, Func<Task> operation)
    {
        var began = Stopwatch.GetTimestamp();
        var count = 0;
        for (; Stopwatch.GetElapsedTime(began).TotalSeconds < seconds; count++)
        {
            await operation();
        }

        return count / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private static void Require(bool isRight, string problem)
    {
        if (!isRight)
        {
            throw new BenchmarkException(problem);
        }
    }

    private Task<int> PutAsync(string key) =>
        CallAsync("KV/Put", [.. Protobuf.Field(1, Encoding.ASCII.GetBytes(key)), .. Protobuf.Field(2, Value)]);

    /// <summary>Returns the length of the answer.</summary>
    private async Task<int> CallAsync(string method, byte[] request)
    {
        using var call = new GrpcStream(client, $"/etcdserverpb.{method}", request);
        return (await call.ReceiveAsync()).Length;
    }
}
