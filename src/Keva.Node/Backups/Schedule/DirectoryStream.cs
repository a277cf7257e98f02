using Keva.Node.Base;

namespace Keva.Node.Backups.Schedule;

/// <summary>Reads a file on the directory's thread, and leaves it open.</summary>
internal sealed class DirectoryStream(BackupDirectory directory, Stream file) : UnseekableStream
{
    public override bool CanRead => true;

    public override bool CanWrite => false;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = 0;
        await directory.CallAsync(() => count = file.Read(buffer.Span), cancellationToken);
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() => throw new NotSupportedException();
}
