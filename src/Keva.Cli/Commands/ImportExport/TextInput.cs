using System.Text;
using Keva.Cli.Commands.Backups;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>
/// Converts a text file to UTF-8 without a byte order mark. The file may be in UTF-16 if it begins with such a mark. For example,
/// the redirection <c>&gt;</c> of Windows PowerShell writes UTF-16 with a byte order mark.
/// </summary>
internal static class TextInput
{
    private const int PrefixBytes = 4;

    /// <exception cref="ImportException">The file is not text, or is a backup or a compressed file.</exception>
    public static async Task<Stream> DecodeAsync(Stream input, string name, CancellationToken cancellation)
    {
        var begin = new byte[PrefixBytes];
        var length = await input.ReadAtLeastAsync(begin, PrefixBytes, throwOnEndOfStream: false, cancellation);
        var (mark, encoding) = DetectEncoding(begin.AsSpan(0, length), name);
        var rest = new PrefixedStream(begin.AsMemory(mark, length - mark), input);
        return encoding is null
            ? rest
            : Encoding.CreateTranscodingStream(rest, encoding, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
    }

    private static (int Mark, Encoding? Encoding) DetectEncoding(ReadOnlySpan<byte> begin, string name) => begin switch
    {
        [0xef, 0xbb, 0xbf, ..] => (3, null),
        [0xff, 0xfe, 0, 0] => (4, new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true)),
        [0xff, 0xfe, ..] => (2, new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true)),
        [0xfe, 0xff, ..] => (2, new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true)),

        // JSON begins with an ASCII character. In UTF-16, one of that character's two bytes is zero.
        [0, _, ..] or [_, 0, ..] => throw new ImportException($"{name} looks like UTF-16 without a byte order mark; save it as UTF-8"),
        [0x1f, 0x8b, ..] => throw new ImportException($"{name} is compressed. Unpack it on the way: gzip -dc FILE | keva import"),
        [0x28, 0xb5, 0x2f, 0xfd] => throw new ImportException($"{name} is compressed. Unpack it on the way: zstd -dc FILE | keva import"),
        [0x89, (byte)'K', (byte)'e', (byte)'v'] =>
            throw new ImportException($"{name} is a backup; 'keva restore' makes a new cluster from it"),
        _ => (0, null),
    };

    /// <summary>A stream that returns the bytes that have been read already, followed by the rest of the input.</summary>
    private sealed class PrefixedStream(ReadOnlyMemory<byte> begin, Stream rest) : ReadOnlyStream
    {
        private ReadOnlyMemory<byte> left = begin;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (left.IsEmpty)
            {
                return rest.ReadAsync(buffer, cancellationToken);
            }

            var count = Math.Min(buffer.Length, left.Length);
            left[..count].CopyTo(buffer);
            left = left[count..];
            return ValueTask.FromResult(count);
        }
    }
}
