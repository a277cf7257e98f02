using Keva.Node.Security.Tls;

namespace Keva.Node.Base.Network;

/// <summary>What a <see cref="TlsMode"/> allows, and its name.</summary>
internal static class TlsModes
{
    public static bool AcceptsPlaintext(this TlsMode mode) => mode != TlsMode.Required;

    public static bool AcceptsTls(this TlsMode mode) => mode != TlsMode.Off;

    public static bool DialsTls(this TlsMode mode) => mode is TlsMode.Send or TlsMode.Required;

    /// <summary>The name of the mode in the answer to <c>GET /v1/cluster</c>.</summary>
    public static string NameOf(this TlsMode mode) => mode switch
    {
        TlsMode.Off => "off",
        TlsMode.Accept => "accept",
        TlsMode.Send => "send",
        TlsMode.Required => "required",
        _ => throw new ArgumentOutOfRangeException(nameof(mode), mode, "a mode without a name"),
    };
}
