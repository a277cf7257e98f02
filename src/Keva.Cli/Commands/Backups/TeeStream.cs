namespace Keva.Cli.Commands.Backups;

/// <summary>
/// A stream that reads a node's HTTP response, and copies every byte it reads to a file. If the node sends nothing for a minute, reading
/// fails.
/// </summary>
internal sealed class TeeStream(Stream source, Stream target) : ReadOnlyStream
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        silence.CancelAfter(IdleTimeout);
        int count;
        try
        {
            count = await source.ReadAsync(buffer, silence.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HttpIOException(HttpRequestError.ResponseEnded, $"it sent nothing for {IdleTimeout.TotalSeconds} s");
        }

        target.Write(buffer.Span[..count]);
        return count;
    }
}
