using System.Text;
using System.Text.Json;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>
/// Reads JSON of any length chunk by chunk, and holds only one chunk in memory. The input may contain several top-level values, as in JSON
/// Lines.
/// </summary>
internal sealed class JsonChunkReader(Stream utf8)
{
    // The size limit of one chunk. The limit is large enough for the longest value that a node can be configured to accept, even if every
    // byte is escaped.
    private const int MaxChunkBytes = 200 << 20;

    // This text replaces the JSON reader's own error message, which names methods of .NET and does not help a user.
    private const string InvalidText =
        "this is not UTF-8, or has half a character; if it was saved in another encoding, such as Windows-1252, save it as UTF-8";

    private static readonly JsonReaderOptions Options = new() { AllowMultipleValues = true, AllowTrailingCommas = true };

    private byte[] buffer = new byte[1 << 16];
    private int begin;
    private int end;
    private bool isLast;
    private long linesRead;
    private JsonReaderState state = new(Options);

    /// <summary>
    /// Reads one chunk. Returns false if the buffer does not contain all of it. In that case, the delegate is called again with more input,
    /// from the same position.
    /// </summary>
    public delegate bool ChunkParser<T>(ref Utf8JsonReader reader, out T chunk);

    /// <summary>The line at which the next chunk begins, counted from 1.</summary>
    public long Line
    {
        get
        {
            var rest = buffer.AsSpan(begin, end - begin);
            var space = rest.IndexOfAnyExcept(" \t\r\n,"u8);
            return linesRead + 1 + rest[..(space < 0 ? rest.Length : space)].Count((byte)'\n');
        }
    }

    private string Location => FormattableString.Invariant($"line {Line}");

    /// <summary>Whether only white space is left.</summary>
    public async ValueTask<bool> IsAtEndAsync(CancellationToken cancellation)
    {
        while (!buffer.AsSpan(begin, end - begin).ContainsAnyExcept(" \t\r\n"u8))
        {
            if (isLast)
            {
                return true;
            }

            await FillAsync(cancellation);
        }

        return false;
    }

    /// <exception cref="ImportException">The input is not valid JSON, or ends in the middle of a chunk.</exception>
    public async ValueTask<T> ReadAsync<T>(ChunkParser<T> parse, CancellationToken cancellation)
    {
        T chunk;
        while (!TryRead(parse, out chunk))
        {
            if (isLast)
            {
                throw new ImportException("it ends here in the middle, so it is not whole", Location);
            }

            await FillAsync(cancellation);
        }

        return chunk;
    }

    private bool TryRead<T>(ChunkParser<T> parse, out T chunk)
    {
        // Never tell the reader that the input ends here. Otherwise the reader would report a truncated chunk as invalid, instead of
        // incomplete.
        var reader = new Utf8JsonReader(buffer.AsSpan(begin, end - begin), isFinalBlock: false, state);
        try
        {
            if (!parse(ref reader, out chunk))
            {
                return false;
            }
        }
        catch (JsonException exception)
        {
            throw new ImportException(
                "this is no JSON",
                FormattableString.Invariant($"line {(exception.LineNumber ?? 0) + 1}, byte {(exception.BytePositionInLine ?? 0) + 1}"));
        }
        catch (InvalidOperationException)
        {
            throw new ImportException(InvalidText);
        }

        var taken = buffer.AsSpan(begin, (int)reader.BytesConsumed);
        linesRead += taken.Count((byte)'\n');
        begin += taken.Length;
        state = reader.CurrentState;
        return true;
    }

    private async Task FillAsync(CancellationToken cancellation)
    {
        var left = end - begin;
        if (left == buffer.Length)
        {
            if (buffer.Length >= MaxChunkBytes)
            {
                throw new ImportException("a key with its value is longer than any node takes", Location);
            }

            Array.Resize(ref buffer, 2 * buffer.Length);
        }
        else
        {
            buffer.AsSpan(begin, left).CopyTo(buffer);
        }

        begin = 0;
        end = left;
        try
        {
            var count = await utf8.ReadAsync(buffer.AsMemory(end), cancellation);
            isLast = count == 0;
            end += count;
        }
        catch (DecoderFallbackException)
        {
            throw new ImportException("the text from here on is not UTF-16, but the beginning was", Location);
        }
    }
}
