using System.Text;
using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;

namespace Keva.Node.Recovery.Repairs;

/// <summary>
/// The record of the ids that a cluster had before its recoveries. The logs of spaces and parts continue through a recovery, so their
/// positions stay comparable with those in earlier backups. A restore begins new logs, and inherits no id.
/// </summary>
internal static class FormerClusters
{
    public static byte[] Encode(IEnumerable<string> ids) => Encoding.UTF8.GetBytes(string.Join(' ', ids));

    /// <summary>The former ids of a stopped node's cluster. After an interrupted recovery, only the identity has the latest ones.</summary>
    public static string[] Of(StateMachine main, NodeIdentity identity) => [.. In(main), .. OnlyInIdentity(main, identity)];

    public static IEnumerable<string> OnlyInIdentity(StateMachine main, NodeIdentity identity) =>
        identity.FormerClusters.Select(id => new ClusterId(id).ToString()).Except(In(main), StringComparer.Ordinal);

    /// <summary>Needs no leader, because the record is part of the cluster's first checkpoint, and never changes.</summary>
    public static async Task<string[]> ReadAsync(IKeyStore main) =>
        Decode((await main.GetAsync(SystemKeys.FormerClusters, ReadConsistency.Stale)).Value.Span);

    private static string[] In(StateMachine main) =>
        Decode(main.TryGet(SystemKeys.FormerClusters.Span, out var record) ? record.Value.Span : default);

    private static string[] Decode(ReadOnlySpan<byte> value) =>
        Encoding.UTF8.GetString(value).Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
