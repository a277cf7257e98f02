using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Keva.Node.Security;

/// <summary>
/// The secret that a client sends. It has 256 random bits. Nobody can guess such a secret, so the cluster can store a plain hash and needs
/// no slow password hash.
/// </summary>
internal static class TokenSecret
{
    /// <summary>All secrets begin with this text, so that secret scanners can recognize them.</summary>
    public const string Prefix = "keva_";

    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";
    private const int Size = 32;
    private const int MaxCharacters = 512;

    public static string Create() => Prefix + Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(Size));

    /// <summary>Whether the text has the form that <see cref="Create"/> gives.</summary>
    public static bool IsWellFormed(string text) =>
        text.Length == Prefix.Length + Base64Url.GetEncodedLength(Size)
        && text.StartsWith(Prefix, StringComparison.Ordinal)
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    public static string HashOf(string secret) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    /// <summary>Compares two secrets in constant time, so that the duration does not tell where they differ.</summary>
    public static bool AreEqual(string one, string other) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(one), Encoding.UTF8.GetBytes(other));

    /// <summary>
    /// Reads the secret from an <c>Authorization</c> header. With the Bearer scheme (RFC 6750), the secret is the bearer token. With the
    /// Basic scheme (RFC 7617), the secret is the password.
    /// </summary>
    public static bool TryRead(string header, [NotNullWhen(true)] out string? secret)
    {
        secret = null;
        if (header.Length > MaxCharacters)
        {
            return false;
        }

        if (header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            secret = header[Bearer.Length..].Trim();
        }
        else if (header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            Span<byte> bytes = stackalloc byte[MaxCharacters];
            var pair = Convert.TryFromBase64String(header[Basic.Length..].Trim(), bytes, out var length)
                ? Encoding.UTF8.GetString(bytes[..length])
                : "";
            var colon = pair.IndexOf(':', StringComparison.Ordinal);
            secret = colon < 0 ? null : pair[(colon + 1)..];
        }

        return !string.IsNullOrEmpty(secret);
    }
}
