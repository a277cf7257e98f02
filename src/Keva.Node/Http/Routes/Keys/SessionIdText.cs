using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Store;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Converts session ids to and from the form that clients use: 32 hexadecimal digits.</summary>
internal static class SessionIdText
{
    private const int Digits = 32;

    public static string Format(UInt128 session) => session.ToString("x32", CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns a hash of the id, also as 32 hexadecimal digits. The hash lets people tell sessions apart, but cannot be used to end a
    /// session.
    /// </summary>
    public static string HashOf(UInt128 session)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, session);
        return Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, bytes.Length));
    }

    /// <summary>Refuses the ids of leases: everybody can know them, so they prove no right to end the session.</summary>
    /// <returns>An error, or null.</returns>
    public static KevaFailure? Read(ReadOnlySpan<char> text, out UInt128 session) =>
        text.Length == Digits
        && UInt128.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out session)
        && session != UInt128.Zero && !Leases.IsLease(session)
            ? null
            : RefuseAndClear(text, out session);

    private static KevaFailure RefuseAndClear(ReadOnlySpan<char> text, out UInt128 session)
    {
        session = UInt128.Zero;
        return new KevaFailure(
            KevaError.BadRequest,
            $"'{ReadParameters.Truncate(text)}' is not the id of a session; POST /v1/sessions returns the id of a new session.");
    }
}
