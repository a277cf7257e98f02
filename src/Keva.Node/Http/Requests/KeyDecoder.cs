using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;
using Keva.Node.Gateway;
using Keva.Node.Services.Keys;
using Keva.Store;

namespace Keva.Node.Http.Requests;

/// <summary>
/// Converts the part of a URL that names a key into the key's bytes. Decodes percent-encoding exactly once, and rejects invalid input.
/// </summary>
internal static class KeyDecoder
{
    /// <summary>
    /// <c>%2F</c> becomes <c>/</c>, <c>%252F</c> becomes <c>%2F</c>, and <c>+</c> stays <c>+</c>. Dots and slashes have no special meaning.
    /// Refuses everything that is not percent-encoded UTF-8 of 1 to <paramref name="maxKeyBytes"/> bytes.
    /// </summary>
    public static bool TryDecode(
        ReadOnlySpan<char> encoded,
        int maxKeyBytes,
        [NotNullWhen(true)] out byte[]? key,
        [NotNullWhen(false)] out KevaFailure? failure) => TryDecode(encoded, maxKeyBytes, takesAnyBytes: false, out key, out failure);

    /// <param name="takesAnyBytes">Whether the key need not be UTF-8. It still cannot name one of the store's own records.</param>
    internal static bool TryDecode(
        ReadOnlySpan<char> encoded,
        int maxKeyBytes,
        bool takesAnyBytes,
        [NotNullWhen(true)] out byte[]? key,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        key = null;
        failure = Check(encoded, "key", out var length) ?? KeyValueLimits.CheckLength(length, maxKeyBytes);
        return failure is null && TryDecode(encoded, "key", length, takesAnyBytes, out key, out failure);
    }

    /// <summary>Decodes a part of a key, such as a prefix. It may be empty.</summary>
    /// <param name="encoded">The part, percent-encoded.</param>
    /// <param name="name">What error messages call this part.</param>
    /// <param name="maxKeyBytes">The length of the longest key in bytes.</param>
    internal static bool TryDecodePart(
        ReadOnlySpan<char> encoded,
        string name,
        int maxKeyBytes,
        [NotNullWhen(true)] out byte[]? part,
        [NotNullWhen(false)] out KevaFailure? failure,
        bool takesAnyBytes = false)
    {
        part = null;
        failure = Check(encoded, name, out var length);
        if (failure is null && length > maxKeyBytes)
        {
            failure = new KevaFailure(KevaError.BadRequest, $"The {name} has {length} bytes, and no key has more than {maxKeyBytes}.");
        }

        return failure is null && TryDecode(encoded, name, length, takesAnyBytes, out part, out failure);
    }

    private static bool TryDecode(
        ReadOnlySpan<char> encoded,
        string name,
        int length,
        bool takesAnyBytes,
        [NotNullWhen(true)] out byte[]? text,
        [NotNullWhen(false)] out KevaFailure? failure)
    {
        var bytes = new byte[length];
        Decode(encoded, bytes);
        if (takesAnyBytes ? SystemKeys.Contains(bytes) : !Utf8.IsValid(bytes))
        {
            text = null;
            failure = takesAnyBytes
                ? KeyValueLimits.Reserved
                : new KevaFailure(KevaError.BadRequest, $"The {name} is not UTF-8 after percent-decoding.");
            return false;
        }

        text = bytes;
        failure = null;
        return true;
    }

    private static KevaFailure? Check(ReadOnlySpan<char> encoded, string name, out int decodedLength)
    {
        decodedLength = encoded.Length;
        if (encoded.IndexOf('#') >= 0)
        {
            return new KevaFailure(KevaError.BadRequest, $"The URL must not contain a #: write a # in a {name} as %23.");
        }

        if (!Ascii.IsValid(encoded))
        {
            return new KevaFailure(KevaError.BadRequest, "Characters outside of ASCII must be percent-encoded UTF-8.");
        }

        for (var rest = encoded; rest.IndexOf('%') is var escape and >= 0; rest = rest[(escape + 3)..])
        {
            if (rest.Length < escape + 3 || !char.IsAsciiHexDigit(rest[escape + 1]) || !char.IsAsciiHexDigit(rest[escape + 2]))
            {
                var shown = rest[escape..Math.Min(escape + 3, rest.Length)].ToString();
                return new KevaFailure(
                    KevaError.BadRequest,
                    $"The {name} has a bad percent-escape '{shown}': two hexadecimal digits must follow a %, and a % itself is %25.");
            }

            decodedLength -= 2;
        }

        return null;
    }

    private static void Decode(ReadOnlySpan<char> encoded, Span<byte> bytes)
    {
        while (!encoded.IsEmpty)
        {
            var escape = encoded.IndexOf('%');
            var plain = escape < 0 ? encoded : encoded[..escape];
            var status = Ascii.FromUtf16(plain, bytes, out var written);
            Raft.Invariant.Check(status == OperationStatus.Done, "what was checked to be ASCII is ASCII");
            bytes = bytes[written..];
            if (escape < 0)
            {
                return;
            }

            bytes[0] = (byte)((HexValue(encoded[escape + 1]) << 4) | HexValue(encoded[escape + 2]));
            bytes = bytes[1..];
            encoded = encoded[(escape + 3)..];
        }
    }

    private static int HexValue(char digit) => char.IsAsciiDigit(digit) ? digit - '0' : (digit | 0x20) - 'a' + 10;
}
