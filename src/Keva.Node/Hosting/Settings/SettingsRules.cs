using System.Runtime.CompilerServices;
using Keva.Journal.Directories;
using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Gossip;
using Keva.Node.Group.Consensus;
using Keva.Node.Http.Server;
using Keva.Node.Journaling.Sql;
using Keva.Node.Security;
using Keva.Node.Security.Tls;
using Keva.Node.Transport;

namespace Keva.Node.Hosting.Settings;

/// <summary>Checks the rules that involve more than one setting. Each setting has already been validated on its own.</summary>
internal sealed class SettingsRules(Func<string, ConfigurationOrigin> originOf, List<ConfigurationProblem> problems)
{
    /// <summary>
    /// The bytes reserved in a frame for everything besides its main content, such as headers and the cluster's configuration. This is far
    /// more than needed, so that the minimum frame size can stay the same if the message format changes.
    /// </summary>
    private const long FrameAllowance = 64 * 1024;

    public void Check(NodeSettings settings)
    {
        CheckTimes(settings.Raft, settings.Http);
        CheckTransport(settings.Transport);
        CheckGossip(settings.Gossip);
        CheckTags(settings);
        CheckDesiredState(settings);
        CheckLeaveOnStop(settings);
        CheckSizes(settings);
        CheckDatabase(settings.SqlJournal);
        CheckSecurity(settings.Security, settings.Gossip);
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            problems.AddRange(NativeProgramRules.Check(settings, originOf));
        }
    }

    private void CheckSecurity(SecuritySettings security, GossipSettings gossip)
    {
        (string Path, string File)[] files =
            [("security.certificate", security.Certificate), ("security.key", security.Key), ("security.ca", security.Ca)];
        var given = files.Where(file => file.File.Length > 0).Select(file => file.Path).ToList();
        if (given.Count is > 0 and < 3)
        {
            var missing = string.Join(" and ", files.Where(file => file.File.Length == 0).Select(file => file.Path));
            Report(given[0], $"security.certificate, security.key and security.ca belong together; {missing} is missing");
        }
        else if (given.Count == 0 && security.Transition != TlsMode.Required)
        {
            Report(
                "security.transition", "security.transition leads to TLS, which needs security.certificate, security.key and security.ca");
        }
        else if (given.Count > 0 && gossip.EncryptKey.IsEmpty)
        {
            Report(
                "security.certificate",
                "certificates do not encrypt gossip: set gossip.encrypt-key, too (gossip_key in [security]); keva keygen creates a key");
        }
    }

    private void Report(string path, string message) => problems.Add(new ConfigurationProblem(originOf(path), message));

    private void CheckDesiredState(NodeSettings settings)
    {
        if (settings.Membership.DesiredStateFile.Length > 0 && (settings.JoinAddresses.IsEmpty
            || NumberedNames.Of(settings.Membership.Founders) is null || settings.Journal.Plugin != JournalKind.Keva))
        {
            Report(
                "membership.desired-state",
                "membership.desired-state needs --join, the default journal, and membership.founders with names that end in consecutive "
                + "numbers, such as db1,db2,db3");
        }
    }

    private void CheckLeaveOnStop(NodeSettings settings)
    {
        const string Path = "membership.leave-on-stop";
        if (settings.Membership.LeaveOnStop && settings.JoinAddresses.IsEmpty)
        {
            Report(Path, $"{Path} needs --join: without it, a node that has left could not start again");
        }

        if (settings.Membership is { LeaveOnStop: true, DesiredStateFile.Length: > 0 })
        {
            Report(Path, $"{Path} cannot be used with membership.desired-state, which decides itself which members leave");
        }
    }

    private void CheckDatabase(SqlJournalSettings database)
    {
        if ((database.Provider.Length == 0) != (database.ConnectionString.Length == 0))
        {
            Report(
                "journal.sql.provider",
                "journal.sql.provider and journal.sql.connection-string name a database together: set both, or neither");
        }
    }

    private void CheckTimes(RaftSettings raft, HttpSettings http)
    {
        Require(
            raft.HeartbeatInterval >= raft.TickInterval,
            "raft.heartbeat-interval",
            raft.HeartbeatInterval,
            "at least",
            "raft.tick-interval",
            raft.TickInterval);

        // The loss of a single heartbeat must not be enough to make a follower start an election.
        Require(
            raft.HeartbeatInterval < raft.ElectionTimeout / 2,
            "raft.heartbeat-interval",
            raft.HeartbeatInterval,
            "under half of",
            "raft.election-timeout",
            raft.ElectionTimeout);
        Require(
            2 * Math.Ceiling(raft.HeartbeatInterval / raft.TickInterval) <= Math.Ceiling(raft.ElectionTimeout / raft.TickInterval),
            "raft.heartbeat-interval",
            raft.HeartbeatInterval,
            $"under half, in whole ticks of {DurationFormat.Render(raft.TickInterval)}, of",
            "raft.election-timeout",
            raft.ElectionTimeout,
            unless: raft.HeartbeatInterval >= raft.ElectionTimeout / 2);
        Require(
            raft.SnapshotRetryInterval <= raft.SnapshotTransferTimeout,
            "raft.snapshot-retry-interval",
            raft.SnapshotRetryInterval,
            "at most",
            "raft.snapshot-transfer-timeout",
            raft.SnapshotTransferTimeout);
        Require(
            http.LeaderWait <= http.RequestTimeout,
            "http.leader-wait",
            http.LeaderWait,
            "at most",
            "http.request-timeout",
            http.RequestTimeout);
    }

    private void CheckTransport(TransportSettings transport)
    {
        Require(
            transport.ReconnectBackoffMin <= transport.ReconnectBackoffMax,
            "transport.reconnect-backoff-min",
            transport.ReconnectBackoffMin,
            "at most",
            "transport.reconnect-backoff-max",
            transport.ReconnectBackoffMax);
        Require(
            transport.SendBufferBytes >= transport.MaxFrameBytes + FrameAllowance,
            "transport.send-buffer-bytes",
            transport.SendBufferBytes,
            "at least 64KiB more than",
            "transport.max-frame-bytes",
            transport.MaxFrameBytes);
    }

    private void CheckGossip(GossipSettings gossip) => Require(
        gossip.ProbeTimeout < gossip.ProbeInterval,
        "gossip.probe-timeout",
        gossip.ProbeTimeout,
        "below",
        "gossip.probe-interval",
        gossip.ProbeInterval);

    /// <summary>
    /// When the node becomes a member, its gossip tags get longer. If the tags were too long at that point, the node would stop. So check
    /// their final size now.
    /// </summary>
    private void CheckTags(NodeSettings settings)
    {
        var zone = settings.Membership.Zone;
        var excess = MemberTags.ExcessBytes(settings.ClusterName, settings.PeerEndpoint, settings.HttpEndpoint, zone, settings.EtcdUrl);
        if (excess > 0)
        {
            Report(
                "node.keva-address",
                $"the node's addresses and the cluster's name are {CountText.Of(excess, "byte")} too long together for gossip; "
                + (zone.Length == 0 ? "shorten the host, or cluster.name" : "shorten the host, cluster.name, or membership.zone"));
        }
    }

    private void CheckSizes(NodeSettings settings)
    {
        var raft = settings.Raft;
        var frame = settings.Transport.MaxFrameBytes;
        RequireCapacity(frame, "transport.max-frame-bytes", raft.MaxAppendBytes, "raft.max-append-bytes");
        RequireCapacity(frame, "transport.max-frame-bytes", raft.SnapshotChunkBytes, "raft.snapshot-chunk-bytes");
        Require(
            raft.MaxInflightBytes >= raft.MaxAppendBytes,
            "raft.max-inflight-bytes",
            raft.MaxInflightBytes,
            "at least",
            "raft.max-append-bytes",
            raft.MaxAppendBytes);

        // Each of these limits must be large enough for at least one write of the longest key with the longest value.
        var largestWrite = (long)settings.Store.MaxKeyBytes + settings.Store.MaxValueBytes;
        foreach (var (path, size) in (ReadOnlySpan<(string, long)>)
        [
            ("transport.max-frame-bytes", frame),
            ("raft.max-uncommitted-bytes", raft.MaxUncommittedBytes),
            ("raft.max-unapplied-bytes", raft.MaxUnappliedBytes),
            ("http.max-queued-bytes", settings.Http.MaxQueuedBytes),
        ])
        {
            RequireCapacity(size, path, largestWrite, "store.max-value-bytes", "store.max-key-bytes and store.max-value-bytes together");
        }

        // A watch of a space gets a value and the previous value in one frame.
        if (settings.KeepsPreviousValues)
        {
            RequireCapacity(frame, "transport.max-frame-bytes", 2 * largestWrite, "store.max-value-bytes", "two keys with their values");
        }
    }

    /// <param name="holds">Whether the settings satisfy the rule.</param>
    /// <param name="path">The setting that the rule is about.</param>
    /// <param name="value">The value of that setting.</param>
    /// <param name="relation">How the value must compare with the other one, such as "at most".</param>
    /// <param name="otherPath">The other setting.</param>
    /// <param name="other">The value of the other setting.</param>
    /// <param name="unless">Whether another rule already reports this problem.</param>
    private void Require(
        bool holds,
        string path,
        TimeSpan value,
        string relation,
        string otherPath,
        TimeSpan other,
        bool unless = false) =>
        Require(holds || unless, path, DurationFormat.Render(value), relation, otherPath, otherPath, DurationFormat.Render(other));

    private void Require(bool holds, string path, long value, string relation, string otherPath, long other) =>
        Require(holds, path, ByteSizeFormat.Render(value), relation, otherPath, otherPath, ByteSizeFormat.Render(other));

    private void RequireCapacity(long size, string path, long content, string contentPath, string? contentName = null) => Require(
        size >= content + FrameAllowance,
        path,
        ByteSizeFormat.Render(size),
        "at least 64KiB more than",
        contentPath,
        contentName ?? contentPath,
        ByteSizeFormat.Render(content));

    private void Require(bool holds, string path, string value, string relation, string otherPath, string otherName, string other)
    {
        if (holds)
        {
            return;
        }

        // Blame the setting that comes from the configuration layer with the higher precedence. The setting from the lower layer already
        // had its value when the user added the conflicting override.
        var origin = originOf(path);
        var otherOrigin = originOf(otherPath);
        var blamed = otherOrigin.Kind > origin.Kind ? otherOrigin : origin;
        problems.Add(new ConfigurationProblem(
            blamed,
            $"{path} ({value}, from {origin}) must be {relation} {otherName} ({other}, from {otherOrigin})"));
    }
}
