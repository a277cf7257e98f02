using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>Keys that are set together in one transaction.</summary>
/// <param name="first">The position of the first key in the file, counted from 0.</param>
internal sealed class ImportBatch(long first)
{
    /// <summary>The maximum number of commands in a transaction.</summary>
    private const int MaxKeys = 128;

    /// <summary>
    /// The size limit of a batch. It is well below the longest request that a node accepts by default. A batch with a single key may exceed
    /// this limit.
    /// </summary>
    private const int MaxBytes = 256 << 10;

    private readonly List<ImportedEntry> entries = [];
    private long bytes;

    public long First => first;

    public IReadOnlyList<ImportedEntry> Entries => entries;

    public bool IsFull => entries.Count == MaxKeys || bytes >= MaxBytes;

    /// <summary>Returns false if the batch would be too long with this key.</summary>
    public bool TryAdd(ImportedEntry entry)
    {
        var size = entry.Key.Length + entry.Value.Length;
        if (IsFull || (entries.Count > 0 && bytes + size > MaxBytes))
        {
            return false;
        }

        entries.Add(entry);
        bytes += size;
        return true;
    }

    /// <param name="entries">The keys to set.</param>
    /// <param name="isCreation">
    /// Whether to set the keys only if none of them exists. If some of the keys exist, the node's answer says which ones.
    /// </param>
    /// <param name="isTrial">
    /// Whether this is a dry run, which changes nothing. If so, the commands go into the <c>else</c> branch of the transaction. The cluster
    /// checks these commands as strictly as those in <c>then</c>. But it never runs them, because a transaction without conditions always
    /// takes the <c>then</c> branch.
    /// </param>
    public static ReadOnlyMemory<byte> BodyOf(IReadOnlyList<ImportedEntry> entries, bool isCreation, bool isTrial = false)
    {
        var body = new ArrayBufferWriter<byte>(1 << 12);
        using (var json = new Utf8JsonWriter(body, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            if (isCreation)
            {
                json.WriteStartArray("if"u8);
                foreach (var entry in entries)
                {
                    json.WriteStartObject();
                    WriteKey(json, entry);
                    json.WriteBoolean("exists"u8, false);
                    json.WriteEndObject();
                }

                json.WriteEndArray();
            }

            if (isTrial)
            {
                json.WriteStartArray("then"u8);
                WriteGet(json, entries[0]);
                json.WriteEndArray();
            }

            json.WriteStartArray(isTrial ? "else"u8 : "then"u8);
            foreach (var entry in entries)
            {
                Write(json, entry);
            }

            json.WriteEndArray();
            if (isCreation)
            {
                json.WriteStartArray("else"u8);
                foreach (var entry in entries)
                {
                    WriteGet(json, entry);
                }

                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        return body.WrittenMemory;
    }

    private static void WriteKey(Utf8JsonWriter json, ImportedEntry entry)
    {
        if (entry.Bytes is { } bytes)
        {
            json.WriteBase64String("key64"u8, bytes);
        }
        else
        {
            json.WriteString("key"u8, entry.Key);
        }
    }

    private static void WriteGet(Utf8JsonWriter json, ImportedEntry entry)
    {
        json.WriteStartObject();
        json.WriteString("cmd"u8, "get"u8);
        WriteKey(json, entry);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, ImportedEntry entry)
    {
        json.WriteStartObject();
        json.WriteString("cmd"u8, "set"u8);
        WriteKey(json, entry);
        if (Utf8.IsValid(entry.Value))
        {
            json.WriteString("val"u8, entry.Value);
        }
        else
        {
            json.WriteBase64String("val64"u8, entry.Value);
        }

        if (entry.TimeToLive is { } time)
        {
            json.WriteString("ttl"u8, time);
        }

        json.WriteEndObject();
    }
}
