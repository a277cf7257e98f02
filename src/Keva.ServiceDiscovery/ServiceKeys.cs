using System.Net;

namespace Keva.ServiceDiscovery;

/// <summary>The keys of services, and their values. docs/reference/HTTP.md promises this layout to other programs.</summary>
internal static class ServiceKeys
{
    public const string NameRule = "a service's name has 1 to 63 lowercase ASCII letters, digits and dashes, and is not 'localhost'";

    private const int MaxNameLength = 63;
    private const string MachineMark = ".only-on.";

    /// <summary>A name has no dot, so calls to the internet or to an IP address never ask Keva.</summary>
    public static bool IsName(string name) => name is { Length: > 0 and <= MaxNameLength } and not "localhost"
        && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    public static string FolderOf(KevaServiceOptions options, string name) => $"{options.KeyPrefix}{name}/";

    /// <summary>The key of an instance whose loopback URLs are only for callers on its own machine.</summary>
    public static string OnlyOn(string key, string machine) => key + MachineMark + machine;

    /// <summary>On another machine, the instance's loopback URLs would lead to a different program.</summary>
    public static bool IsOfOtherMachine(string key, string machine) =>
        key.Contains(MachineMark, StringComparison.Ordinal) && !key.EndsWith(MachineMark + machine, StringComparison.OrdinalIgnoreCase);

    public static string ValueOf(IEnumerable<InstanceEndpoint> endpoints) => string.Join(',', endpoints);

    /// <summary>Leaves out all that is no URL of a server.</summary>
    public static IEnumerable<InstanceEndpoint> EndpointsIn(string value) =>
        value.Split([',', ' ', '\t', '\r', '\n', '\uFEFF']).Select(InstanceEndpoint.Parse).OfType<InstanceEndpoint>();

    public static bool IsWildcard(string host) => host is "" or "*" or "+"
        || (IPAddress.TryParse(host, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)));
}
