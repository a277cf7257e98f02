using System.Globalization;
using System.Net;
using Keva.Cli.Printing;
using Keva.Journal.Storage;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Configuration.KevaToml;

namespace Keva.Cli.Hosting;

/// <summary>What <see cref="SeedList"/> must know about this machine's network.</summary>
internal interface ILocalNetwork
{
    /// <summary>Whether the host is a name or an address of this machine.</summary>
    bool IsThisMachine(string host);

    /// <summary>Waits some seconds, until all these names resolve, or one of them turns out to be this machine.</summary>
    void AwaitNames(IReadOnlyList<string> hosts);

    /// <summary>Whether this machine resolves the host to loopback addresses only.</summary>
    bool IsLoopback(string host);

    /// <summary>The address from which this machine would connect to the host; null if there is no route.</summary>
    IPAddress? AddressTowards(string host);
}

/// <summary>
/// Derives a node's addresses and name from <c>--join</c>, so that all machines can start their node with the same command line.
/// </summary>
internal static class SeedList
{
    public const int PeerPort = 3700;
    public const int UserPortOffset = 100;

    private const int MaxNameLength = 64;

    /// <summary>Fills in what the options leave out. Invalid values stay as they are, because the settings loader reports them.</summary>
    /// <param name="options">The options as the user gave them.</param>
    /// <param name="expected">The value of <c>--expect</c>; null if it was not given.</param>
    /// <param name="network">This machine's network.</param>
    /// <exception cref="InputException">The options contradict each other, or this node's address is not clear.</exception>
    public static StartOptions Complete(StartOptions options, int? expected, ILocalNetwork network)
    {
        string[] seeds = [.. options.Join.SelectMany(list => list.Split(',')).Select(WithPort)];
        options = options with { Join = seeds, Set = [.. SettingOf(expected, seeds), .. options.Set] };
        HostAndPort[] valid = [.. seeds.Select(Parse).OfType<HostAndPort>().Distinct()];
        if (seeds.Length == 0 || MayListNodes(options.ConfigFile) || seeds.Any(seed => Parse(seed) is null))
        {
            return options;
        }

        var own = options.KevaAddress is { } given ? Parse(WithPort(given)) : FindOwn(valid, network);
        if (own is null)
        {
            return options;
        }

        // Debian maps the machine's own name to 127.0.1.1. If the node listened there, no other machine could reach it.
        var reachable = options.KevaAddress is null && network.IsLoopback(own.Host)
            && AddressTowards(valid.Where(seed => seed != own), network) is { } outer
                ? own with { Host = outer }
                : own;
        return options with
        {
            KevaAddress = reachable.ToString(),
            UserAddress = options.UserAddress ?? (reachable with { Port = own.Port + UserPortOffset }).ToString(),
            NodeIdentity = options.NodeIdentity ?? NameOf(own),
        };
    }

    // A pipe can be read only once, and the settings loader needs it. The loader refuses an empty file, which may have
    // lost its [security].
    private static bool MayListNodes(string? file) =>
        file is not null
        && (UnixFile.Find(file) is { IsRegular: false } || KevaTomlReader.Read(file, []) is not { Nodes: [], Settings: not [] });

    private static HostAndPort? Parse(string address) => HostAndPort.TryParse(address, out var parsed, out _) ? parsed : null;

    private static string WithPort(string address) =>
        Parse(address) is null && Parse(string.Create(CultureInfo.InvariantCulture, $"{address}:{PeerPort}")) is { } whole
            ? whole.ToString()
            : address;

    private static string[] SettingOf(int? expected, string[] seeds)
    {
        var listed = seeds.Distinct(StringComparer.OrdinalIgnoreCase).Count();
        return expected switch
        {
            null => [],
            _ when listed == 0 => throw new InputException("--expect needs --join with the addresses of the nodes, as in --join a,b,c"),
            < 1 or > 9 => throw new InputException("--expect is a number from 1 to 9"),
            _ when expected <= listed / 2 => throw new InputException(
                "--expect must be more than half of the nodes in --join; otherwise these nodes could form two clusters"),
            _ => [string.Create(CultureInfo.InvariantCulture, $"membership.bootstrap-expect={expected}")],
        };
    }

    // A new machine's name may resolve only some seconds after its start. The node must not take its IP address as its name meanwhile.
    private static HostAndPort[] SeedsOnThisMachine(HostAndPort[] seeds, ILocalNetwork network)
    {
        if (seeds.Length > 1)
        {
            network.AwaitNames([.. seeds.Select(seed => seed.Host)]);
        }

        return [.. seeds.Where(seed => network.IsThisMachine(seed.Host))];
    }

    private static HostAndPort FindOwn(HostAndPort[] seeds, ILocalNetwork network) =>
        SeedsOnThisMachine(seeds, network) switch
        {
            [var own] when seeds.Length > 1 => own,
            [] when AddressTowards(seeds, network) is { } own => new HostAndPort(own, PeerPort),
            [] => throw new InputException(
                "no host in --join can be reached from here, so this node's address is not known; give it with --keva-address HOST:PORT"),
            var local => throw new InputException(
                $"--join names this machine ({string.Join(", ", local.AsEnumerable())}), so this node's address is not clear; "
                + "give it with --keva-address HOST:PORT"),
        };

    private static string? AddressTowards(IEnumerable<HostAndPort> seeds, ILocalNetwork network) =>
        seeds.Select(seed => network.AddressTowards(seed.Host)).FirstOrDefault(own => own is not null)?.ToString();

    // Addresses are unique in a cluster, but the names of machines often are not.
    public static string NameOf(HostAndPort address)
    {
        var port = address.Port == PeerPort ? "" : string.Create(CultureInfo.InvariantCulture, $"-{address.Port}");
        var host = address.Host.Contains(':', StringComparison.Ordinal) ? "ip-" + address.Host.Replace(':', '-') : address.Host;
        return host[..Math.Min(host.Length, MaxNameLength - port.Length)] + port;
    }
}
