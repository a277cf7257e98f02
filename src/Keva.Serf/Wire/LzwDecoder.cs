namespace Keva.Serf.Wire;

/// <summary>Decompresses data in the format described by <see cref="LzwCode"/>. The output has a size limit.</summary>
internal ref struct LzwDecoder
{
    private readonly ReadOnlySpan<byte> input;
    private readonly int maxBytes;

    // Each entry of the LZW code table points to a range of the earlier output: the string of one code and the byte that followed it.
    private readonly int[] entryStart = new int[LzwCode.TableSize];
    private readonly int[] entryLength = new int[LzwCode.TableSize];
    private byte[] output;
    private int written;
    private int position;
    private uint pendingBits;
    private int pendingCount;

    private LzwDecoder(ReadOnlySpan<byte> input, int maxBytes)
    {
        this.input = input;
        this.maxBytes = maxBytes;
        output = new byte[Math.Min(maxBytes, 4 * input.Length)];
    }

    /// <exception cref="MalformedMessageException">A code is unknown, the end code is missing, or the result is too long.</exception>
    public static byte[] Decode(ReadOnlySpan<byte> compressed, int maxBytes)
    {
        var decoder = new LzwDecoder(compressed, maxBytes);
        decoder.Decode();
        return decoder.output[..decoder.written];
    }

    private void Decode()
    {
        var highest = LzwCode.End;
        var width = LzwCode.MinWidth;
        var hasPrevious = false;
        int previousStart = 0, previousLength = 0;
        for (var code = Read(width); code != LzwCode.End; code = Read(width))
        {
            if (code == LzwCode.Clear)
            {
                Array.Clear(entryLength);
                highest = LzwCode.End;
                width = LzwCode.MinWidth;
                hasPrevious = false;
                continue;
            }

            var start = written;
            if (hasPrevious)
            {
                // The new entry is the previous string plus the next byte of the output, which Emit is about to write. If the current code
                // refers to this very entry, Emit writes that byte before it reads it.
                entryStart[highest] = previousStart;
                entryLength[highest] = previousLength + 1;
            }

            Emit(code);
            hasPrevious = true;
            previousStart = start;
            previousLength = written - start;
            highest++;
            if (highest < 1 << width)
            {
                continue;
            }

            if (width < LzwCode.MaxWidth)
            {
                width++;
            }
            else
            {
                // The table is full. It does not change until it is cleared.
                hasPrevious = false;
                highest--;
            }
        }
    }

    private void Emit(int code)
    {
        if (code < LzwCode.Clear)
        {
            Reserve(1);
            output[written++] = (byte)code;
            return;
        }

        var length = entryLength[code];
        if (length == 0)
        {
            throw new MalformedMessageException($"the compressed message uses the code {code} before defining it");
        }

        Reserve(length);
        // Copy byte by byte, because the source may overlap with the bytes that are being written.
        var start = entryStart[code];
        for (var i = 0; i < length; i++)
        {
            output[written++] = output[start + i];
        }
    }

    private void Reserve(int count)
    {
        if (count > maxBytes - written)
        {
            throw new MalformedMessageException($"the compressed message contains more than {maxBytes} bytes");
        }

        if (written + count > output.Length)
        {
            Array.Resize(ref output, (int)Math.Min(maxBytes, Math.Max(2L * output.Length, written + count)));
        }
    }

    private int Read(int width)
    {
        while (pendingCount < width)
        {
            if (position == input.Length)
            {
                throw new MalformedMessageException("the compressed message has no end code");
            }

            pendingBits |= (uint)input[position++] << pendingCount;
            pendingCount += 8;
        }

        var code = (int)(pendingBits & ((1u << width) - 1));
        pendingBits >>= width;
        pendingCount -= width;
        return code;
    }
}
