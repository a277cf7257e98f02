using Keva.Node.Base;

namespace Keva.Cli.Printing;

/// <summary>A stream that can only be written to, and that has no buffer.</summary>
internal abstract class WriteOnlyStream : UnseekableStream
{
    public sealed override bool CanRead => false;

    public sealed override bool CanWrite => true;

    public abstract override void Write(ReadOnlySpan<byte> buffer);

    public sealed override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public sealed override void Flush()
    {
    }

    public sealed override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
