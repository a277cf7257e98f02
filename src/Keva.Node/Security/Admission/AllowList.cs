using System.Collections.Immutable;
using System.Net;
using Keva.Node.Base.Network;

namespace Keva.Node.Security.Admission;

/// <summary>The setting <c>security.allow</c>: the networks and hosts that a node admits, besides those that it always admits.</summary>
/// <param name="IsChosen">Whether the operator has set a value. The value <c>none</c> is a choice, and the empty default is not.</param>
internal sealed record AllowList(ImmutableArray<IPNetwork> Networks, ImmutableArray<string> Hosts, bool IsChosen)
{
    public const string None = "none";

    public static readonly AllowList Default = new([], [], IsChosen: false);

    private static readonly string[] Keywords = [None, "all", "any", "true", "false", "yes", "no", "on", "off"];

    public static AllowList Read(IReadOnlyList<string> items, out string? problem)
    {
        problem = null;
        if (items is [] or [None])
        {
            return Default with { IsChosen = items.Count > 0 };
        }

        var networks = ImmutableArray.CreateBuilder<IPNetwork>();
        var hosts = ImmutableArray.CreateBuilder<string>();
        foreach (var item in items)
        {
            if (TryParseNetwork(item, out var network))
            {
                networks.Add(network);
            }
            else if (IsHost(item))
            {
                hosts.Add(item);
            }
            else
            {
                problem = "must be none, or networks and hosts with commas between them, such as 10.0.0.0/24,10.0.1.7,app1. "
                    + "To admit every machine, write 0.0.0.0/0,::/0";
                return Default;
            }
        }

        return new AllowList(networks.ToImmutable(), hosts.ToImmutable(), IsChosen: true);
    }

    // "all" and "10.0.0.1-9" have the form of a host's name. But the operator means many machines, and would lock them out.
    private static bool IsHost(string text) =>
        HostAndPort.ProblemWithHost(text) is null
        && !Keywords.Contains(text, StringComparer.OrdinalIgnoreCase)
        && (text.Any(char.IsLetter) || IPAddress.TryParse(text, out _));

    // .NET reads "10.1/16" as 10.0.0.1/16, and "010.0.0.0/8" as 8.0.0.0/8. Neither is the network that the operator means.
    private static bool TryParseNetwork(string text, out IPNetwork network) =>
        IPNetwork.TryParse(text, out network)
        && !network.BaseAddress.IsIPv4MappedToIPv6
        && text.Split('/')[0] is var address
        && (address is "0.0.0.0" or "::" || HostAndPort.ProblemWithHost(address) is null);
}
