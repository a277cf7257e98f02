using System.Runtime.CompilerServices;
using System.Text.Json;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>
/// Reads the keys in the output of <c>keva export</c>, <c>consul kv export</c> or <c>etcdctl get -w json</c>. Each key is a JSON object.
/// These objects may appear one after another at the top level, in a JSON array, or in an array inside an enclosing object. The reader's
/// memory use does not depend on the length of the file.
/// </summary>
internal sealed class ImportReader(Stream utf8)
{
    private readonly JsonChunkReader chunks = new(utf8);

    /// <summary>The position of the reader in the JSON.</summary>
    private enum Position
    {
        /// <summary>Outside of any list. JSON objects that each describe a key may follow.</summary>
        Outside,

        /// <summary>In a list of keys.</summary>
        InList,

        /// <summary>In <c>kvs</c>, the list of keys in etcd's output.</summary>
        InKvs,

        /// <summary>After a list of keys, in the object that contains the list.</summary>
        InAnswer,
    }

    /// <summary>The number of keys read so far.</summary>
    public long Count { get; private set; }

    /// <summary>Whether the input contains anything but white space.</summary>
    public bool HasContent { get; private set; }

    /// <summary>Whether the file says that it contains only a part of a longer list.</summary>
    public bool HasMore { get; private set; }

    /// <exception cref="ImportException">The rest of the input cannot be read.</exception>
    public async IAsyncEnumerable<ImportedEntry> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var position = Position.Outside;
        while (position != Position.Outside || !await chunks.IsAtEndAsync(cancellation))
        {
            HasContent = true;
            ImportedEntry? entry;
            var line = chunks.Line;
            try
            {
                var from = position;
                (position, entry, var hasMore) = await chunks.ReadAsync<(Position, ImportedEntry?, bool)>(
                    (ref reader, out chunk) => TryRead(ref reader, from, out chunk), cancellation);
                HasMore |= hasMore;
            }
            catch (ImportException exception) when (!exception.HasLocation)
            {
                throw new ImportException(exception.Message, FormattableString.Invariant($"line {line}, key {Count + 1}"));
            }

            if (entry is not null)
            {
                Count++;
                yield return entry;
            }
        }
    }

    private static bool TryRead(ref Utf8JsonReader reader, Position from, out (Position Next, ImportedEntry? Entry, bool HasMore) chunk)
    {
        chunk = (from, null, false);
        if (!reader.Read())
        {
            return false;
        }

        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject when from != Position.InAnswer:
                return TryReadObject(ref reader, from, ref chunk);
            case JsonTokenType.PropertyName:
                return TryReadProperty(ref reader, ref chunk);
            case JsonTokenType.StartArray when from == Position.Outside:
                chunk.Next = Position.InList;
                return true;
            case JsonTokenType.EndArray:
                chunk.Next = reader.CurrentDepth == 0 ? Position.Outside : Position.InAnswer;
                return true;
            case JsonTokenType.EndObject:
                chunk.Next = Position.Outside;
                return true;
            default:
                throw new ImportException(
                    "this is not a key with its value; "
                    + "import the output of 'keva export', 'consul kv export' or 'etcdctl get --prefix \"\" -w json'");
        }
    }

    /// <summary>
    /// Reads an object. The object is either a key, or a server's response that wraps a list of keys. In the second case, reads only up to
    /// the beginning of the list.
    /// </summary>
    private static bool TryReadObject(
        ref Utf8JsonReader reader, Position from, ref (Position Next, ImportedEntry? Entry, bool HasMore) chunk)
    {
        var entry = default(ImportEntryParser);
        var isAnswer = false;
        var depth = reader.CurrentDepth;
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.EndObject && reader.CurrentDepth == depth)
            {
                // If etcd has found no key, its answer contains only a header.
                chunk.Entry = isAnswer ? null : entry.Build(from == Position.InKvs, TimeProvider.System.GetUtcNow());
                return true;
            }

            var name = reader.GetString()!;
            if (!reader.Read())
            {
                return false;
            }

            if (from == Position.Outside && reader.TokenType == JsonTokenType.StartArray)
            {
                if (entry.HasStarted)
                {
                    throw new ImportException($"'{Terminal.OneLine(name)}' is a list, but a key cannot have a list");
                }

                chunk.Next = name == "kvs" ? Position.InKvs : Position.InList;
                return true;
            }

            isAnswer |= from == Position.Outside && name == "header";
            chunk.HasMore |= from == Position.Outside && name == "more" && reader.TokenType == JsonTokenType.True;
            if (!IsComplete(reader))
            {
                return false;
            }

            entry.ReadProperty(name, ref reader);
        }

        return false;
    }

    private static bool TryReadProperty(ref Utf8JsonReader reader, ref (Position Next, ImportedEntry? Entry, bool HasMore) chunk)
    {
        if (reader.ValueTextEquals("key"u8) || reader.ValueTextEquals("val"u8) || reader.ValueTextEquals("value"u8))
        {
            throw new ImportException("this object has a list and a key, and a key cannot have a list");
        }

        var isMore = reader.ValueTextEquals("more"u8);
        if (!reader.Read() || !IsComplete(reader))
        {
            return false;
        }

        chunk.HasMore = isMore && reader.TokenType == JsonTokenType.True;
        return reader.TrySkip();
    }

    // This method gets a copy of the reader, so the caller's reader does not move.
    private static bool IsComplete(Utf8JsonReader reader) => reader.TrySkip();
}
