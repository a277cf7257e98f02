namespace Keva.Client.Watching;

/// <summary>
/// Reads a stream whose sender sends something every few seconds. If the sender is silent for longer than
/// <paramref name="longestSilence"/>, the read fails.
/// </summary>
/// <param name="inner">The stream.</param>
/// <param name="longestSilence">How long the sender may be silent.</param>
/// <param name="clock">Measures the silence.</param>
/// <param name="onWhole">
/// Called when the reader has processed all data so far, and that data ends with an empty line. An empty line ends a server-sent event.
/// </param>
/// <param name="left">When this token is cancelled, the stream fails as if the sender had been silent for too long.</param>
internal sealed class TimedStream(
    Stream inner, TimeSpan longestSilence, TimeProvider clock, Action? onWhole = null, CancellationToken left = default) : Stream
{
    private (byte Last, byte BeforeIt) latest;
    private long heard = clock.GetTimestamp();

    /// <summary>For how long the sender has sent nothing.</summary>
    public TimeSpan Silence => clock.GetElapsedTime(Interlocked.Read(ref heard));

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
            onWhole?.Invoke();
        }

        using var deadline = new CancellationTokenSource(longestSilence, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken, left);
        try
        {
            var count = await inner.ReadAsync(buffer, either.Token).ConfigureAwait(false);
            Interlocked.Exchange(ref heard, clock.GetTimestamp());
            Note(buffer.Span[..count]);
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

    private void Note(ReadOnlySpan<byte> read)
    {
        if (read.Length > 0)
        {
            latest = (read[^1], read.Length > 1 ? read[^2] : latest.Last);
        }
    }
}
