namespace Keva.Client.Watching;

/// <summary>
/// Reads a stream whose sender sends something every few seconds. If the sender is silent for longer than
/// <paramref name="idleTimeout"/>, the read fails.
/// </summary>
/// <param name="inner">The stream.</param>
/// <param name="idleTimeout">How long the sender may be silent.</param>
/// <param name="clock">Measures the silence.</param>
/// <param name="onEventBoundary">
/// Called when the reader has processed all data so far, and that data ends with an empty line. An empty line ends a server-sent event.
/// </param>
/// <param name="left">When this token is cancelled, the stream fails as if the sender had been silent for too long.</param>
internal sealed class IdleTimeoutStream(
    Stream inner, TimeSpan idleTimeout, TimeProvider clock, Action? onEventBoundary = null, CancellationToken left = default) : Stream
{
    private (byte Last, byte BeforeIt) latest;
    private long lastReadAt = clock.GetTimestamp();

    /// <summary>For how long the sender has sent nothing.</summary>
    public TimeSpan IdleTime => clock.GetElapsedTime(Interlocked.Read(ref lastReadAt));

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (latest is ((byte)'\n', (byte)'\n'))
        {
            onEventBoundary?.Invoke();
        }

        using var deadline = new CancellationTokenSource(idleTimeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken, left);
        try
        {
            var count = await inner.ReadAsync(buffer, either.Token).ConfigureAwait(false);
            Interlocked.Exchange(ref lastReadAt, clock.GetTimestamp());
            RecordRead(buffer.Span[..count]);
            return count;
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException("the node has stopped sending", exception);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    private void RecordRead(ReadOnlySpan<byte> read)
    {
        if (read.Length > 0)
        {
            latest = (read[^1], read.Length > 1 ? read[^2] : latest.Last);
        }
    }
}
