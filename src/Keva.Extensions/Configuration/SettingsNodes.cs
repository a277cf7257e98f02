using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Extensions.Configuration;

/// <summary>
/// Compares the nodes of the settings with those of the application's client. The settings load before <c>AddKevaClient</c> can name any
/// nodes in code.
/// </summary>
internal static class SettingsNodes
{
    /// <summary>Returns the addresses that the source, an earlier setting or the environment has given; null for none.</summary>
    public static string? GivenTo(KevaClientOptions settings)
    {
        var given = settings.Addresses ?? Environment.GetEnvironmentVariable(KevaClientOptions.AddressVariable);
        return string.IsNullOrEmpty(given) ? null : given;
    }

    public static string AddressesOf(KevaClientOptions options) => GivenTo(options) ?? KevaClientOptions.DefaultAddress;

    public static bool ShareANode(KevaClientOptions one, KevaClientOptions other) => NodesOf(one).Intersect(NodesOf(other)).Any();

    private static IEnumerable<(string Host, int Port)> NodesOf(KevaClientOptions options) =>
        NodeAddresses.Read(AddressesOf(options)).Select(static url => (url.Host == "localhost" ? "127.0.0.1" : url.Host, url.Port));
}
