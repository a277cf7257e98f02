using System.Buffers.Binary;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Routing;

/// <summary>
/// Raises the cluster's command version for <c>keva cluster upgrade</c>. No other request may do that, because the nodes then cannot go
/// back to a release without that version.
/// </summary>
/// <param name="cluster">Group 0.</param>
/// <param name="clock">Measures the wait for the leader.</param>
internal sealed class ClusterUpgrade(IKeyStore cluster, TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(2);

    /// <summary>Returns null once the cluster has at least this version; otherwise the error.</summary>
    public async Task<KevaFailure?> RaiseAsync(int version)
    {
        // This node may not know yet that the version is raised. After a linearizable read, it does.
        if ((await cluster.GetAsync(SystemKeys.WantedVersion)).Error is { } unreadable)
        {
            return unreadable;
        }

        // A member that has just started may reach the leader before it reaches this node.
        await Polling.UntilAsync(() => cluster.View.CommandVersion >= version || !cluster.View.Members.Any(IsConnecting), MaxLag, clock);
        if (cluster.View.CommandVersion >= version || HeldBack(version) is not null)
        {
            return FailureOf(version);
        }

        // The request expires. Otherwise a refused request could end the way back days later, when the last node is upgraded.
        var wanted = new byte[sizeof(ushort)];
        BinaryPrimitives.WriteUInt16LittleEndian(wanted, checked((ushort)version));
        var request = TransactionStep.Set(SystemKeys.WantedVersion, wanted) with { TimeToLive = (long)Timeout.TotalMilliseconds };
        if ((await cluster.TransactAsync(Transaction.Of(request))).Error is { Error: not KevaError.OutcomeUnknown } refused)
        {
            return refused;
        }

        await Polling.UntilAsync(() => cluster.View.CommandVersion >= version, Timeout, clock);
        return FailureOf(version);
    }

    private static bool IsConnecting(MemberView member) =>
        member is { Capabilities: null, Status: MemberStatus.Up, Standing: MemberStanding.Serves or MemberStanding.Unknown };

    private KevaFailure? FailureOf(int version) => cluster.View.CommandVersion >= version
        ? null
        : HeldBack(version)
            ?? new KevaFailure(KevaError.NoLeader, "The leader has not raised the command version in time; nothing was done.");

    private KevaFailure? HeldBack(int version) => cluster.View.UpgradeBlockers(version) is { Count: > 0 } members
        ? new KevaFailure(
            KevaError.UpgradeNeeded,
            $"All members must run to raise the command version. Start {string.Join(", ", members)} with the release of this node. "
            + "Nothing was done.")
        : null;
}
