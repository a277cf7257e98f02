namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Hands out its bytes as a network might: one, then two, then three at a time, and again from one.</summary>
internal sealed class FragmentedStream(byte[] content) : MemoryStream(content)
{
    private const int MaxChunk = 23;

    private int chunk;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        chunk = chunk % MaxChunk + 1;
        return base.ReadAsync(buffer[..Math.Min(chunk, buffer.Length)], cancellationToken);
    }
}
