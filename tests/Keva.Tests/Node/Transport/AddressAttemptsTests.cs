using System.Net;
using System.Net.Sockets;
using Keva.Node.Transport.Tcp;

namespace Keva.Tests.Node.Transport;

/// <summary>These tests fake the connection attempts: no address is dialled.</summary>
public sealed class AddressAttemptsTests
{
    private static readonly TimeSpan Long = RecordingPeers.Deadline * 10;
    private static readonly IPAddress First = IPAddress.Parse("10.0.0.1");
    private static readonly IPAddress Second = IPAddress.Parse("10.0.0.2");

    [Fact]
    public async Task An_attempt_on_a_silent_address_is_cancelled_when_the_next_address_connects()
    {
        using var socket = NewSocket();
        var givenUp = new TaskCompletionSource();

        using var found = await ConnectAsync(TimeSpan.FromSeconds(0.2), async (address, cancellation) =>
        {
            if (address.Equals(Second))
            {
                return socket;
            }

            cancellation.Register(givenUp.SetResult);
            return await Silence(cancellation);
        });

        Assert.Same(socket, found);
        Assert.True(givenUp.Task.IsCompleted);
    }

    [Fact]
    public async Task A_slow_address_is_used_if_the_next_address_never_answers()
    {
        using var socket = NewSocket();
        var isNextTried = new TaskCompletionSource();

        using var found = await ConnectAsync(TimeSpan.FromSeconds(1), async (address, cancellation) =>
        {
            if (address.Equals(Second))
            {
                isNextTried.SetResult();
                return await Silence(cancellation);
            }

            await isNextTried.Task;
            return socket;
        });

        Assert.Same(socket, found);
    }

    [Fact]
    public async Task An_address_that_becomes_known_meanwhile_is_tried_beside_a_silent_one()
    {
        using var socket = NewSocket();
        var questions = 0;
        using var attempts = new AddressAttempts(
            Long, (address, cancellation) => address.Equals(Second) ? Task.FromResult(socket) : Silence(cancellation), default)
        {
            FindNewAddress = () => ++questions < 2 ? First : Second,
        };

        Assert.Same(socket, await attempts.ConnectAsync([First]).WaitAsync(RecordingPeers.Deadline));
    }

    [Fact]
    public async Task A_refused_connection_starts_the_next_attempt_at_once()
    {
        using var socket = NewSocket();

        using var found = await ConnectAsync(Long, (address, _) =>
            address.Equals(Second) ? Task.FromResult(socket) : throw new SocketException((int)SocketError.ConnectionRefused));

        Assert.Same(socket, found);
    }

    [Fact]
    public async Task If_two_addresses_connect_one_socket_is_closed()
    {
        using var one = NewSocket();
        using var other = NewSocket();
        var isNextTried = new TaskCompletionSource();

        using var found = await ConnectAsync(TimeSpan.FromSeconds(0.2), async (address, _) =>
        {
            if (address.Equals(Second))
            {
                isNextTried.SetResult();
                return other;
            }

            await isNextTried.Task;
            return one;
        });

        Assert.NotEqual(one.SafeHandle.IsClosed, other.SafeHandle.IsClosed);
        Assert.False(found.SafeHandle.IsClosed);
    }

    [Fact]
    public async Task If_all_addresses_fail_the_error_lists_each_cause()
    {
        var refused = new SocketException((int)SocketError.ConnectionRefused);

        var exception = await Assert.ThrowsAsync<IOException>(() => ConnectAsync(
            TimeSpan.FromSeconds(0.1), (address, cancellation) => address.Equals(Second) ? throw refused : Silence(cancellation)));

        Assert.Equal(
            ["10.0.0.1: no answer within 0.1 s", $"10.0.0.2: {refused.Message}"],
            exception.Message.Split("; ").Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Cancellation_aborts_a_pending_connection_attempt()
    {
        using var closing = new CancellationTokenSource();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ConnectAsync(
            Long,
            async (_, cancellation) =>
            {
                await closing.CancelAsync();
                return await Silence(cancellation);
            },
            closing.Token));
    }

    private static async Task<Socket> ConnectAsync(
        TimeSpan time, Func<IPAddress, CancellationToken, Task<Socket>> connect, CancellationToken closing = default)
    {
        using var attempts = new AddressAttempts(time, connect, closing) { FindNewAddress = () => null };
        return await attempts.ConnectAsync([First, Second]).WaitAsync(RecordingPeers.Deadline);
    }

    private static async Task<Socket> Silence(CancellationToken cancellation)
    {
        await Task.Delay(Timeout.Infinite, cancellation);
        throw new InvalidOperationException("silence has no end");
    }

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
}
