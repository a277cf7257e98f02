using Grpc.Core;
using Keva.Etcd.Calls;

namespace Keva.Etcd.Transport;

/// <summary>
/// Ends a stream when its client leaves, its deadline passes, its token is revoked, the node stops, or a required leader is missing.
/// </summary>
internal sealed class StreamLifetime : IAsyncDisposable
{
    // An ordinary election is over before the node has missed a leader this many times in a row.
    private const int MaxTicksWithoutLeader = 3;

    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly Exchange exchange;
    private readonly CancellationTokenSource ended = new();
    private readonly CancellationTokenSource deadline;
    private readonly CancellationTokenRegistration[] causes;
    private readonly ITimer timer;
    private object? reason;
    private int ticksWithoutLeader;

    public StreamLifetime(Exchange exchange)
    {
        this.exchange = exchange;
        var period = exchange.RequiresLeader ? TickInterval : Timeout.InfiniteTimeSpan;
        timer = TimeProvider.System.CreateTimer(_ => Tick(), state: null, period, period);
        deadline = new CancellationTokenSource(exchange.Timeout);
        causes =
        [
            deadline.Token.Register(() => End(EtcdErrors.DeadlineExceeded)),
            exchange.Http.RequestAborted.Register(() => End(Status.DefaultCancelled)),
            exchange.Stopping.Register(() => End(EtcdErrors.Stopping)),
            exchange.Revoked.Register(() => End(EtcdErrors.InvalidToken)),
        ];
    }

    public CancellationToken Ended => ended.Token;

    public Status? Reason => (Status?)Volatile.Read(ref reason);

    public void End(Status status)
    {
        if (Interlocked.CompareExchange(ref reason, status, comparand: null) is null)
        {
            timer.Change(TickInterval, Timeout.InfiniteTimeSpan);
            _ = ended.CancelAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var cause in causes)
        {
            await cause.DisposeAsync();
        }

        deadline.Dispose();
        await timer.DisposeAsync();
    }

    private void Tick()
    {
        ticksWithoutLeader = exchange.Call.Node.Services.View.Leader.IsNone ? ticksWithoutLeader + 1 : 0;
        if (Reason is not null && exchange.Method!.IsStream)
        {
            // The stream is still sending to a client that does not read.
            exchange.Abort();
        }
        else if (ticksWithoutLeader >= MaxTicksWithoutLeader)
        {
            End(EtcdErrors.NoLeader);
        }
    }
}
