using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Security;

namespace Keva.Node.Services.Access;

/// <summary>The errors for a request whose token lacks a right.</summary>
internal static class MissingRight
{
    private const int MaxShown = 100;

    public static KevaFailure Named(AccessToken token, string right)
    {
        var failure = token.IsAnonymous
            ? new KevaFailure(
                KevaError.Unauthenticated,
                $"Requests without a token have no right '{right}'. Send a token that has this right: 'Authorization: Bearer TOKEN'.")
            : new KevaFailure(KevaError.Forbidden, $"The token '{token.Name}' has no right '{right}'.");
        return failure with { Right = right };
    }

    /// <summary>Returns null if the token may use the store at all.</summary>
    public static KevaFailure? ForClient(AccessToken token) => token.Rights.IsClient ? null : Named(token, "read:…");

    /// <summary>Returns null if the token may read, or write, this key.</summary>
    public static KevaFailure? ForKey(AccessToken token, ReadOnlySpan<byte> key, bool isWrite)
    {
        var isAllowed = isWrite ? token.Rights.MayWrite(key) : token.Rights.MayRead(key);
        return isAllowed ? null : Named(token, RightFor(key, isWrite));
    }

    /// <summary>Returns null if the token may read, or write, all keys with this prefix.</summary>
    public static KevaFailure? ForPrefix(AccessToken token, ReadOnlySpan<byte> prefix, bool isWrite)
    {
        var isAllowed = isWrite ? token.Rights.MayWriteAllBelow(prefix) : token.Rights.MayReadAllBelow(prefix);
        return isAllowed ? null : Named(token, RightFor(prefix, isWrite) + "*");
    }

    private static string RightFor(ReadOnlySpan<byte> key, bool isWrite) =>
        $"{(isWrite ? "write" : "read")}:{TextTruncation.Truncate(Encoding.UTF8.GetString(key), MaxShown)}";
}
