using System.Net;
using System.Net.Sockets;

namespace Keva.Node.Transport.Tcp;

/// <summary>
/// Tries the addresses of a host until one answers. If an address refuses the connection, the next one is tried at once. If an address is
/// silent, the next one is tried after a moment. Both attempts then continue, because the silent address
/// may just be slow, and may be the only address that works.
/// </summary>
internal sealed class AddressAttempts : IDisposable
{
    // As RFC 8305 recommends.
    private static readonly TimeSpan MaxHeadStart = TimeSpan.FromMilliseconds(250);

    private readonly TimeSpan timeout;
    private readonly Func<IPAddress, CancellationToken, Task<Socket>> connect;
    private readonly CancellationToken closing;
    private readonly CancellationTokenSource finished;
    private readonly Lock gate = new();
    private readonly List<string> problems = [];
    private Socket? answered;

    /// <param name="timeout">The time for all addresses together.</param>
    /// <param name="connect">Connects to an address. Throws <see cref="SocketException"/> if the address refuses the connection.</param>
    /// <param name="closing">Cancels all attempts.</param>
    public AddressAttempts(TimeSpan timeout, Func<IPAddress, CancellationToken, Task<Socket>> connect, CancellationToken closing)
    {
        this.timeout = timeout;
        this.connect = connect;
        this.closing = closing;
        finished = CancellationTokenSource.CreateLinkedTokenSource(closing);
        finished.CancelAfter(timeout);
    }

    /// <summary>Asked while the addresses are silent, because the host may have moved meanwhile.</summary>
    public required Func<IPAddress?> FindNewAddress { get; init; }

    /// <summary>Returns a connection to the first address that answers. Call this only once.</summary>
    /// <exception cref="IOException">No address answered in time. The message gives the error of each address.</exception>
    public async Task<Socket> ConnectAsync(IReadOnlyList<IPAddress> addresses)
    {
        var attempts = new List<Task>();
        foreach (var address in addresses)
        {
            if (Volatile.Read(ref answered) is null)
            {
                var share = timeout / addresses.Count;
                attempts.Add(TryAsync(address));
                await Task.WhenAny(attempts[^1], Task.Delay(share < MaxHeadStart ? share : MaxHeadStart, finished.Token));
            }
        }

        for (var known = Task.WhenAll(attempts); !known.IsCompleted && !finished.IsCancellationRequested;)
        {
            if (FindNewAddress() is { } moved && !addresses.Contains(moved))
            {
                attempts.Add(TryAsync(moved));
                break;
            }

            await Task.WhenAny(known, Task.Delay(MaxHeadStart, finished.Token));
        }

        await Task.WhenAll(attempts);
        if (answered is null)
        {
            closing.ThrowIfCancellationRequested();
            throw new IOException(string.Join("; ", problems));
        }

        return answered;
    }

    public void Dispose() => finished.Dispose();

    private async Task TryAsync(IPAddress address)
    {
        try
        {
            var socket = await connect(address, finished.Token);
            if (Interlocked.CompareExchange(ref answered, socket, comparand: null) is not null)
            {
                socket.Dispose();
            }

            await finished.CancelAsync();
        }
        catch (SocketException exception)
        {
            RecordProblem($"{address}: {exception.Message}");
        }
        catch (OperationCanceledException)
        {
            RecordProblem($"{address}: no answer within {timeout.TotalSeconds:G2} s");
        }
    }

    private void RecordProblem(string problem)
    {
        lock (gate)
        {
            problems.Add(problem);
        }
    }
}
