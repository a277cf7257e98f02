using Keva.Api;

namespace Keva.Cli.Outputs;

// What the commands for gossip print with --format json.

/// <summary><c>keva keygen</c>.</summary>
internal sealed record KeygenOutput(string Key);

/// <summary><c>keva query</c>.</summary>
internal sealed record QueryOutput(IEnumerable<string> Acks, IReadOnlyDictionary<string, string> Responses);

/// <summary><c>keva reachability</c>.</summary>
internal sealed record ReachabilityOutput(
    int Members,
    IEnumerable<string> Live,
    IEnumerable<string> Acks,
    IEnumerable<string> Missing,
    IEnumerable<string> Unexpected,
    int Duplicates,
    bool Reachable);

/// <summary><c>keva members</c>.</summary>
internal sealed record GossipMembersOutput(IReadOnlyList<GossipMemberModel> Members);
