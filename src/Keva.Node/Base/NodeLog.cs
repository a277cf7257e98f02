using Microsoft.Extensions.Logging;

namespace Keva.Node.Base;

/// <summary>All lines that a node logs about itself. Event ids are stable.</summary>
internal static partial class NodeLog
{
    public const string LongElectionAdvice = "the cluster takes no writes for that long when its leader fails. "
        + "To set milliseconds, give the unit: a wait_time without a unit in keva.toml counts seconds";

    [LoggerMessage(
        100,
        LogLevel.Information,
        "Recovered the checkpoint (keys: {Keys}) at entry {Index}, and the journal (entries: {Entries}), term {Term}")]
    public static partial void Recovered(ILogger logger, long keys, long index, int entries, long term);

    [LoggerMessage(101, LogLevel.Information, "Formed cluster '{Name}' ({Id})")]
    public static partial void ClusterFormed(ILogger logger, string name, string id);

    [LoggerMessage(102, LogLevel.Information, "Not yet part of a cluster: {Reason}")]
    public static partial void WaitingToForm(ILogger logger, string reason);

    [LoggerMessage(103, LogLevel.Information, "Serving keys on {Http}, other nodes on {Peer}; data in {Directory}")]
    public static partial void Serving(ILogger logger, string http, string peer, string directory);

    [LoggerMessage(104, LogLevel.Information, "Stopping")]
    public static partial void Stopping(ILogger logger);

    [LoggerMessage(105, LogLevel.Information, "Stopped")]
    public static partial void Stopped(ILogger logger);

    [LoggerMessage(106, LogLevel.Critical, "The node stops: {Reason}")]
    public static partial void Failed(ILogger logger, string reason);

    [LoggerMessage(107, LogLevel.Error, "Actor {Path} failed")]
    public static partial void ActorFailed(ILogger logger, string path, Exception? cause);

    [LoggerMessage(108, LogLevel.Warning, "raft.election-timeout is {Timeout}: " + LongElectionAdvice)]
    public static partial void LongElectionTimeout(ILogger logger, string timeout);

    [LoggerMessage(109, LogLevel.Warning, "{Place}: {Setting} has no effect. {Instead}")]
    public static partial void AkkaSettingIgnored(ILogger logger, string place, string setting, string instead);

    [LoggerMessage(110, LogLevel.Information, "This node now uses the renewed certificate in {File}. It expires on {Ends}")]
    public static partial void CertificateRenewed(ILogger logger, string file, string ends);

    [LoggerMessage(111, LogLevel.Information, "This node now trusts the changed authorities in {File}: {Authorities}")]
    public static partial void AuthoritiesChanged(ILogger logger, string file, string authorities);

    [LoggerMessage(140, LogLevel.Warning, "{Problem}")]
    public static partial void DoubtfulSetting(ILogger logger, string problem);

    [LoggerMessage(141, LogLevel.Warning,
        "The cluster will rise to command version {Version}. A copy of this node's old files is in {Path}. "
        + "It is the way back to a release before 1.3.0. Delete that folder when you no longer need it")]
    public static partial void UpgradeCopyKept(ILogger logger, int version, string path);

    [LoggerMessage(142, LogLevel.Warning,
        "Before it upgrades its data, the node must copy its old files to {Path}. That needs {Needed}, but only {Free} is free. "
        + "The node waits until the disk has room")]
    public static partial void UpgradeCopyLacksRoom(ILogger logger, string path, string needed, string free);

    [LoggerMessage(143, LogLevel.Warning, "This node does not serve yet: {Reason}")]
    public static partial void WaitingForUpgrade(ILogger logger, string reason);

    [LoggerMessage(200, LogLevel.Information, "Term {Term}: {Leader} leads; this node is {Role}")]
    public static partial void LeadershipChanged(ILogger logger, long term, string leader, string role);

    [LoggerMessage(201, LogLevel.Warning, "Dropped proposals that {Name} forwarded: one of them is not a command")]
    public static partial void MalformedProposals(ILogger logger, string name);

    [LoggerMessage(230, LogLevel.Information, "Giving up the leadership of group {Group}, because of the handicap {Handicap}")]
    public static partial void GivingWay(ILogger logger, uint group, string? handicap);

    [LoggerMessage(231, LogLevel.Warning, "The node's files did not close within {Timeout}. The node stops anyway")]
    public static partial void FilesNotClosed(ILogger logger, string timeout);

    [LoggerMessage(240, LogLevel.Error, "Raft group {Group} has put this node into quarantine: {Explanation}")]
    public static partial void Quarantined(ILogger logger, uint group, string explanation);

    [LoggerMessage(
        241,
        LogLevel.Information,
        "The snapshot has replaced data that this node could not compare with the leader's history. "
        + "That matters only if a node has run on an old copy of its directory")]
    public static partial void HistoryNotCompared(ILogger logger);

    [LoggerMessage(300, LogLevel.Information, "Connected to {Name} at {Address}")]
    public static partial void PeerUp(ILogger logger, string name, string address);

    [LoggerMessage(301, LogLevel.Warning, "Lost {Name} at {Address}: {Reason}")]
    public static partial void PeerDown(ILogger logger, string name, string address, string reason);

    [LoggerMessage(302, LogLevel.Information, "No connection to {Address} yet: {Reason}")]
    public static partial void PeerUnreachable(ILogger logger, string address, string reason);

    [LoggerMessage(303, LogLevel.Warning, "Closed a connection from {RemoteEndPoint}: {Reason}")]
    public static partial void ConnectionRejected(ILogger logger, string remoteEndPoint, string reason);

    [LoggerMessage(304, LogLevel.Warning, "Closed more connections for the same or further reasons: {Count}")]
    public static partial void ConnectionsRejected(ILogger logger, int count);

    [LoggerMessage(400, LogLevel.Error, "The journal takes no writes; this node still serves reads. {Problem}")]
    public static partial void JournalStalled(ILogger logger, string problem);

    [LoggerMessage(401, LogLevel.Information, "The journal takes writes again")]
    public static partial void JournalResumed(ILogger logger);

    [LoggerMessage(402, LogLevel.Warning, "The checkpoint could not be written. The node will retry: {Problem}")]
    public static partial void CheckpointPostponed(ILogger logger, string problem);

    [LoggerMessage(403, LogLevel.Information, "Sending a snapshot to {Peer}: entry {Index} (keys: {Keys})")]
    public static partial void SnapshotSending(ILogger logger, string peer, long index, long keys);

    [LoggerMessage(404, LogLevel.Warning, "Could not open a snapshot for {Peer}: {Problem}")]
    public static partial void SnapshotNotOpened(ILogger logger, string peer, string problem);

    [LoggerMessage(405, LogLevel.Warning, "Could not read the rest of the snapshot for {Peer}: {Problem}")]
    public static partial void SnapshotNotRead(ILogger logger, string peer, string problem);

    [LoggerMessage(
        406, LogLevel.Information, "This node lags too far behind to catch up from the log; receiving a snapshot of entry {Index}")]
    public static partial void SnapshotReceiving(ILogger logger, long index);

    [LoggerMessage(407, LogLevel.Information, "Installed the snapshot of entry {Index} (keys: {Keys})")]
    public static partial void SnapshotInstalled(ILogger logger, long index, long keys);

    [LoggerMessage(430, LogLevel.Warning, "Stopped sending a snapshot to {Peer}: {Reason}")]
    public static partial void SnapshotAbandoned(ILogger logger, string peer, string reason);

    [LoggerMessage(
        434,
        LogLevel.Warning,
        "{Peer} needs another snapshot, because clients wrote more during the last one than this node's memory keeps. "
        + "If this repeats, write less until {Peer} is ready, or give the nodes more memory")]
    public static partial void SnapshotOutdated(ILogger logger, string peer);

    [LoggerMessage(431, LogLevel.Information, "This node holds at most {Limit} of data (store.max-bytes), in {Memory} of memory")]
    public static partial void DataLimit(ILogger logger, string limit, string memory);

    [LoggerMessage(432, LogLevel.Information, "To fit into its memory, this node lowers these settings: {Settings}")]
    public static partial void SettingsLowered(ILogger logger, string settings);

    [LoggerMessage(
        433, LogLevel.Warning, "store.max-bytes is more than this node's memory can hold. Set it to {Limit} or less, or add memory")]
    public static partial void DataLimitTooHigh(ILogger logger, string limit);

    [LoggerMessage(408, LogLevel.Warning, "Receiving a snapshot failed and starts again: {Problem}")]
    public static partial void SnapshotNotReceived(ILogger logger, string problem);

    [LoggerMessage(409, LogLevel.Error, "The journal's database reports an error: {Problem}")]
    public static partial void JournalDatabase(ILogger logger, string problem);

    [LoggerMessage(500, LogLevel.Information, "Gossip: {Name} at {Address} is alive")]
    public static partial void GossipMemberJoined(ILogger logger, string name, string address);

    [LoggerMessage(501, LogLevel.Information, "Gossip: {Name} at {Address} has left")]
    public static partial void GossipMemberLeft(ILogger logger, string name, string address);

    [LoggerMessage(502, LogLevel.Warning, "Gossip: {Name} at {Address} has failed")]
    public static partial void GossipMemberFailed(ILogger logger, string name, string address);

    [LoggerMessage(503, LogLevel.Information, "Gossip: {Name} at {Address} was removed from the list of members")]
    public static partial void GossipMemberForgotten(ILogger logger, string name, string address);

    [LoggerMessage(504, LogLevel.Warning, "Gossip: two nodes are called {Name}: one is at {Known}, the other at {Claimant}")]
    public static partial void GossipNameConflict(ILogger logger, string name, string known, string claimant);

    [LoggerMessage(505, LogLevel.Information, "Gossip: no seed answers yet ({Count} tried); {Address}: {Reason}")]
    public static partial void GossipSeedsSilent(ILogger logger, int count, string address, string reason);

    [LoggerMessage(506, LogLevel.Error, "The gossip keyring could not be written: {Problem}")]
    public static partial void GossipKeyringNotSaved(ILogger logger, string problem);

    [LoggerMessage(507, LogLevel.Warning, "Gossip: a seed has refused this node, which keeps trying. {Reason}")]
    public static partial void GossipRefused(ILogger logger, string reason);

    [LoggerMessage(520, LogLevel.Information, "As leader, this node {Change}")]
    public static partial void MembersChanging(ILogger logger, string change);

    [LoggerMessage(521, LogLevel.Information, "Joining the cluster '{Cluster}' ({ClusterId})")]
    public static partial void Joining(ILogger logger, string cluster, string clusterId);

    [LoggerMessage(523, LogLevel.Information, "Moving the space {Space}: its replicas will be on {Members}")]
    public static partial void SpaceMoving(ILogger logger, string space, string members);

    [LoggerMessage(524, LogLevel.Information, "The space {Space} no longer needs a replica on this node: its data here is deleted")]
    public static partial void ReplicaDeleted(ILogger logger, string space);

    [LoggerMessage(
        525,
        LogLevel.Warning,
        "The space {Space} no longer needs a replica on this node, but its checkpoint could not be deleted: {Problem}")]
    public static partial void ReplicaNotDeleted(ILogger logger, string space, string problem);

    [LoggerMessage(522, LogLevel.Information, "Members are now: {Members}")]
    public static partial void MembersChanged(ILogger logger, string members);

    [LoggerMessage(523, LogLevel.Information, "This node has left the cluster")]
    public static partial void Left(ILogger logger);

    [LoggerMessage(524, LogLevel.Information, "Waiting to join a cluster: {Reason}")]
    public static partial void WaitingToJoin(ILogger logger, string reason);

    [LoggerMessage(
        526, LogLevel.Information, "The nodes to join are in the cluster '{Cluster}', so this node uses that name for its cluster")]
    public static partial void ClusterNameAdopted(ILogger logger, string cluster);

    [LoggerMessage(525, LogLevel.Warning, "This node could not leave its cluster, and stops as a member: {Problem}")]
    public static partial void NotLeft(ILogger logger, string problem);

    [LoggerMessage(3301, LogLevel.Information, "Removed {Member}, because the desired state has members = {Members}")]
    public static partial void SurplusRemoved(ILogger logger, string member, int members);

    [LoggerMessage(529, LogLevel.Warning, "This node had no time to finish leaving, and may still be a member; see keva cluster status")]
    public static partial void LeaveCutShort(ILogger logger);

    [LoggerMessage(527, LogLevel.Warning, "The space {Space} is rebuilt from this node's replica (keys: {Keys})")]
    public static partial void SpaceRebuilt(ILogger logger, string space, long keys);

    [LoggerMessage(
        540,
        LogLevel.Warning,
        "The recovery may have lost the decision on a transaction. Other Raft groups may have its writes, and these keys do not: {Keys}")]
    public static partial void HoldInDoubt(ILogger logger, string keys);

    [LoggerMessage(528, LogLevel.Error, "The space {Space} cannot be rebuilt now: {Problem}")]
    public static partial void SpaceNotRebuilt(ILogger logger, string space, string problem);

    [LoggerMessage(600, LogLevel.Warning, "{Code}: {Text} {Hint}")]
    public static partial void WarningRaised(ILogger logger, string code, string text, string hint);

    [LoggerMessage(601, LogLevel.Information, "{Code}: the warning ended after {Seconds} s. Its text was: {Text}")]
    public static partial void WarningOver(ILogger logger, string code, long seconds, string text);

    [LoggerMessage(602, LogLevel.Error, "One instrument could not be read and is missing from /metrics")]
    public static partial void MetricFailed(ILogger logger, Exception exception);

    [LoggerMessage(
        603, LogLevel.Warning, "Telemetry cannot be sent to {Endpoint}. Telemetry that waits to be sent may be dropped: {Reason}")]
    public static partial void TelemetryNotSent(ILogger logger, string endpoint, string reason);

    [LoggerMessage(604, LogLevel.Error, "This node has stopped checking for warnings")]
    public static partial void WatchFailed(ILogger logger, Exception exception);

    [LoggerMessage(700, LogLevel.Debug, "{Text}")]
    public static partial void AkkaRemote(ILogger logger, Exception? exception, string? text);

    [LoggerMessage(
        701,
        LogLevel.Warning,
        "The node ignores {Key} in the application's configuration. To set {Path}, use StartOptions.Set or the variable {Variable}")]
    public static partial void SettingIgnored(ILogger logger, string key, string path, string variable);
}
