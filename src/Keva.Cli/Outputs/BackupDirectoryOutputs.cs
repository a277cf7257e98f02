namespace Keva.Cli.Outputs;

/// <summary><c>keva backup list</c>.</summary>
internal sealed record BackupListOutput(IReadOnlyList<ListedClusterOutput> Clusters);

internal sealed record ListedClusterOutput(
    string Cluster, string ClusterId, IReadOnlyList<ListedBackupOutput> Backups, IReadOnlyList<SpanOutput> Spans);

/// <param name="Complete">False if the backup lacks a space or a part.</param>
internal sealed record ListedBackupOutput(string File, string Node, DateTime Time, long Revision, long Bytes, bool Complete);

/// <summary>A span of moments that can be restored from the files of one node.</summary>
/// <param name="Without">The prefixes whose keys the span lacks.</param>
/// <param name="Damage">Why the span ends before its chain does.</param>
internal sealed record SpanOutput(
    string Node,
    DateTime From,
    long FromRevision,
    DateTime To,
    long ToRevision,
    IReadOnlyList<string> Without,
    string? Damage,
    IReadOnlyList<GapOutput> Gaps);

/// <summary>Times within a span that cannot be restored. The revisions of these times can.</summary>
internal sealed record GapOutput(DateTime From, DateTime To);

/// <summary>A line of <c>keva backup history</c>.</summary>
/// <param name="Change">set, deleted or expired.</param>
/// <param name="FromBackup">Whether only a backup shows the change, so that it may be much older than the time.</param>
/// <param name="OnlyIn">The backup to restore for this value, if a restore to the time would lack the key.</param>
internal sealed record PastValueOutput(
    string Change, long Revision, DateTime Time, bool FromBackup, string? Val, string? Val64, string? OnlyIn);
