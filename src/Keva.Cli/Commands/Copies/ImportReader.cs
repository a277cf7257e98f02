using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Keva.Cli.Commands.Copies;

/// <summary>
/// Reads the keys in the output of <c>keva export</c>, <c>consul kv export</c> or <c>etcdctl get -w json</c>. Each key is a JSON object.
/// These objects may appear one after another at the top level, in a JSON array, or in an array inside an enclosing object. The reader's
/// memory use does not depend on the length of the file.
/// </summary>
internal sealed class ImportReader(Stream utf8)
{
    private readonly JsonPieces pieces = new(utf8);

    /// <summary>The position of the reader in the JSON.</summary>
    private enum Place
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
        var place = Place.Outside;
        while (place != Place.Outside || !await pieces.IsAtEndAsync(cancellation))
        {
            HasContent = true;
            ImportedEntry? entry;
            var line = pieces.Line;
            try
            {
                var from = place;
                (place, entry, var hasMore) = await pieces.TakeAsync<(Place, ImportedEntry?, bool)>(
                    (ref reader, out piece) => TryTake(ref reader, from, out piece), cancellation);
                HasMore |= hasMore;
            }
            catch (ImportException exception) when (!exception.HasPlace)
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

    private static bool TryTake(ref Utf8JsonReader reader, Place from, out (Place Next, ImportedEntry? Entry, bool HasMore) piece)
    {
        piece = (from, null, false);
        if (!reader.Read())
        {
            return false;
        }

        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject when from != Place.InAnswer:
                return TryTakeObject(ref reader, from, ref piece);
            case JsonTokenType.PropertyName:
                return TryTakeProperty(ref reader, ref piece);
            case JsonTokenType.StartArray when from == Place.Outside:
                piece.Next = Place.InList;
                return true;
            case JsonTokenType.EndArray:
                piece.Next = reader.CurrentDepth == 0 ? Place.Outside : Place.InAnswer;
                return true;
            case JsonTokenType.EndObject:
                piece.Next = Place.Outside;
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
    private static bool TryTakeObject(ref Utf8JsonReader reader, Place from, ref (Place Next, ImportedEntry? Entry, bool HasMore) piece)
    {
        var entry = default(EntryParser);
        var isAnswer = false;
        var depth = reader.CurrentDepth;
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.EndObject && reader.CurrentDepth == depth)
            {
                // If etcd has found no key, its answer contains only a header.
                piece.Entry = isAnswer ? null : entry.Build(from == Place.InKvs);
                return true;
            }

            var name = reader.GetString()!;
            if (!reader.Read())
            {
                return false;
            }

            if (from == Place.Outside && reader.TokenType == JsonTokenType.StartArray)
            {
                if (entry.HasBegun)
                {
                    throw new ImportException($"'{Terminal.OneLine(name)}' is a list, but a key cannot have a list");
                }

                piece.Next = name == "kvs" ? Place.InKvs : Place.InList;
                return true;
            }

            isAnswer |= from == Place.Outside && name == "header";
            if (!IsWhole(reader))
            {
                return false;
            }

            entry.Take(name, ref reader);
        }

        return false;
    }

    private static bool TryTakeProperty(ref Utf8JsonReader reader, ref (Place Next, ImportedEntry? Entry, bool HasMore) piece)
    {
        if (reader.ValueTextEquals("key"u8) || reader.ValueTextEquals("val"u8) || reader.ValueTextEquals("value"u8))
        {
            throw new ImportException("this object has a list and a key, and a key cannot have a list");
        }

        var isMore = reader.ValueTextEquals("more"u8);
        if (!reader.Read() || !IsWhole(reader))
        {
            return false;
        }

        piece.HasMore = isMore && reader.TokenType == JsonTokenType.True;
        return reader.TrySkip();
    }

    // This method gets a copy of the reader, so the caller's reader does not move.
    private static bool IsWhole(Utf8JsonReader reader) => reader.TrySkip();
}
