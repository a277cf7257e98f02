using Keva.Node.Base.Network;
using Keva.Node.Gateway;
using Keva.Node.Security.Tls;

namespace Keva.Node.Http.Answers;

/// <summary>
/// The URL at which users reach a member. While a cluster is migrating to TLS, its members do not all accept the same schemes.
/// </summary>
internal static class MemberUrl
{
    /// <param name="member">The member.</param>
    /// <param name="isSecured">Whether the client uses HTTPS now. If so, it should continue with HTTPS wherever possible.</param>
    public static string Format(MemberView member, bool isSecured) => SchemeOf(member.Tls, isSecured) + member.HttpAddress;

    /// <summary>
    /// Returns the scheme of the URL. If the member is unreachable, its TLS mode is unknown. The scheme that the client uses now is then
    /// the best guess.
    /// </summary>
    public static string SchemeOf(TlsMode? member, bool isSecured) =>
        (member?.AcceptsTls() ?? isSecured) && (isSecured || member?.AcceptsPlaintext() == false) ? "https://" : "http://";
}
