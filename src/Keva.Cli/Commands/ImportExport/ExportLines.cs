using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Keva.Client;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>
/// Formats keys as lines of JSON. Each line has the JSON properties of a <c>set</c> command of the HTTP API, and the key's deadline. The
/// lines contain only ASCII characters, because some shells, such as PowerShell, do not decode the output of a program as UTF-8.
/// </summary>
internal sealed class ExportLines
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly ArrayBufferWriter<byte> lines = new(1 << 16);
    private readonly ArrayBufferWriter<byte> line = new(1 << 10);

    public ReadOnlySpan<byte> Written => lines.WrittenSpan;

    /// <param name="now">When the key was read.</param>
    public void Add(KevaKey key, DateTimeOffset now)
    {
        line.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(line, Options))
        {
            json.WriteStartObject();
            if (key.Bytes is { } bytes)
            {
                json.WriteBase64String("key64"u8, bytes);
            }
            else
            {
                json.WriteString("key"u8, key.Key);
            }

            if (Utf8.IsValid(key.Value.Span))
            {
                json.WriteString("val"u8, key.Value.Span);
            }
            else
            {
                json.WriteBase64String("val64"u8, key.Value.Span);
            }

            if (key.TimeToLive is { } time)
            {
                json.WriteString("ttl"u8, string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds}s"));
                json.WriteString("expires"u8, (now + time).UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture));
            }

            json.WriteEndObject();
        }

        WriteAscii(line.WrittenSpan);
        lines.Write("\n"u8);
    }

    private void WriteAscii(ReadOnlySpan<byte> text)
    {
        Span<char> units = stackalloc char[2];
        while (text.IndexOfAnyInRange((byte)0x80, byte.MaxValue) is >= 0 and var at)
        {
            lines.Write(text[..at]);
            Rune.DecodeFromUtf8(text[at..], out var rune, out var length);
            foreach (var unit in units[..rune.EncodeToUtf16(units)])
            {
                var escaped = lines.GetSpan(6);
                "\\u"u8.CopyTo(escaped);
                ((int)unit).TryFormat(escaped[2..], out _, "x4", CultureInfo.InvariantCulture);
                lines.Advance(6);
            }

            text = text[(at + length)..];
        }

        lines.Write(text);
    }
}
