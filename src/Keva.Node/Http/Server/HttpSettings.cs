using System.Collections.Immutable;
using Keva.Node.Base.Network;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Http.Server;

/// <summary><c>http</c>: the HTTP interface for users.</summary>
internal sealed record HttpSettings
{
    /// <summary>The node answers every request within this time. 10 ms to 10 min.</summary>
    public required TimeSpan RequestTimeout { get; init; }

    /// <summary>
    /// How long a request waits for a leader before the node answers <c>no_leader</c>. 0 to 10 min, at most <see cref="RequestTimeout"/>.
    /// </summary>
    public required TimeSpan LeaderWait { get; init; }

    /// <summary>
    /// How many bytes of request bodies the node holds in memory at a time. Beyond this, it answers <c>busy</c>. 64 KiB to 16 GiB.
    /// </summary>
    public required long MaxQueuedBytes { get; init; }

    /// <summary>How many connections users may have open. 1 to 1,000,000.</summary>
    public required int MaxConnections { get; init; }

    /// <summary>Whether a node that is not the leader forwards writes to the leader. If not, it answers <c>not_leader</c>.</summary>
    public required bool ForwardWrites { get; init; }

    /// <summary>Whether the node listens for users on all addresses of the machine, and not only on its own address.</summary>
    public required bool ListenEverywhere { get; init; }

    /// <summary>Further names by which clients without a token may call the node.</summary>
    internal ImmutableArray<string> Hosts { get; init; } = [];

    internal static HttpSettings Bind(SettingsSection section) => new()
    {
        RequestTimeout = section.Duration("request-timeout", "10ms", "10m"),
        LeaderWait = section.Duration("leader-wait", "0s", "10m"),
        MaxQueuedBytes = section.ByteSize("max-queued-bytes", "64KiB", "16GiB"),
        MaxConnections = (int)section.Count("max-connections", 1, 1_000_000),
        ForwardWrites = section.Switch("forward-writes"),
        ListenEverywhere = section.Switch("listen-everywhere"),
        Hosts = section.Items<ImmutableArray<string>>("hosts", ReadHosts),
    };

    private static ImmutableArray<string> ReadHosts(IReadOnlyList<string> items, out string? problem)
    {
        problem = items.All(host => HostAndPort.ProblemWithHost(host) is null)
            ? null
            : "must be host names without ports, with commas between them, such as keva.example.com,keva";
        return [.. items];
    }
}
