using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Api;
using Keva.Store.Layouts;
using Keva.Store.Spaces;
using Keva.Store.Versions;

namespace Keva.Node.Backups.Files;

/// <summary>The description at the beginning of a backup.</summary>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="ClusterId">The id of the cluster.</param>
/// <param name="Node">The node that wrote the backup.</param>
/// <param name="Time">When the backup was made, by the node's clock, in UTC.</param>
/// <param name="Revision">The store's revision in the backup.</param>
/// <param name="Release">The release of Keva that wrote the backup.</param>
internal sealed record BackupDescription(string Cluster, string ClusterId, string Node, DateTime Time, long Revision, string Release)
{
    /// <summary>The last log entry of group 0 that the backup includes; null if an older release wrote the backup.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal LogEntryModel? Main { get; init; }

    /// <summary>
    /// The groups of which the backup may have changes beyond their stated positions, each with the last entry that can have made such a
    /// change. Null up to release 1.3.0, and in a direct backup of a single group.
    /// </summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyDictionary<string, LogEntryModel>? UpperBounds { get; init; }

    /// <summary>In a scheduled backup: the identity of group 0's term. Null if it is unknown, as up to release 1.1.0.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ulong? TermIdentity { get; init; }

    /// <summary>In a scheduled backup without a chain: a time at which all its writes had been made. Null up to release 1.1.0.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal DateTime? OpenedAt { get; init; }

    /// <summary>The spaces of the cluster; null if it had none, or if an older release wrote the backup.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<BackupSpace>? Spaces { get; init; }

    /// <summary>The spaces whose keys the backup lacks.</summary>
    internal IEnumerable<string> MissingSpaces => Spaces?.Where(space => space.IsMissing).Select(space => space.Prefix) ?? [];

    /// <summary>The parts of the cluster; null if it had none. Older readers would refuse a part among the spaces.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<BackupSpace>? Parts { get; init; }

    /// <summary>Where the cluster wanted its keys; null if it had never moved keys.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<BackupRule>? Rules { get; init; }

    /// <summary>
    /// In a backup that has <see cref="Rules"/>, and lacks a group: the record of the layout. During a move, the rules do not say which
    /// keys are missing. Null up to release 1.3.0.
    /// </summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal byte[]? Homes { get; init; }

    /// <summary>True if the cluster's groups shared one order of revisions, so that a restored cluster must do so, too.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal bool? Ordered { get; init; }

    /// <summary>The change files that continue the backup; null if there are none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ChainLink? Chain { get; init; }

    /// <summary>If the backup was built from changes: the prefixes whose keys it lacks. Null if it lacks none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Without { get; init; }

    /// <summary>The prefixes that have a rule for versions; null if there is none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Versioned { get; init; }

    /// <summary>The parts whose keys the backup lacks.</summary>
    internal IEnumerable<string> MissingParts => Parts?.Where(part => part.IsMissing).Select(part => part.Prefix) ?? [];

    /// <summary>The spaces and the parts.</summary>
    internal IEnumerable<BackupSpace> Groups => (Spaces ?? []).Concat(Parts ?? []);

    internal DateTimeOffset TakenAt => new(DateTime.SpecifyKind(Time, DateTimeKind.Utc));

    internal bool HasSpreadKeys => Parts is [_, ..];

    internal bool IsComplete => !Groups.Any(group => group.IsMissing);

    /// <summary>The backup of a replaced replica has no group 0.</summary>
    internal bool HasMain => Main is not { Index: 0 };

    /// <summary>Greater for a later backup. Without one order of revisions, two backups may have the same revision.</summary>
    internal (bool HasMain, long Revision, long? Term, long? Index, bool IsComplete) Recency =>
        (HasMain, Revision, Main?.Term, Main?.Index, IsComplete);

    /// <summary>
    /// Whether an earlier release has built the backup from the changes of several groups, and so may understate any position. Only a built
    /// backup has a scheduled backup's term, but neither its chain nor its time of opening. The files of release 1.1.0 have no term. Then
    /// the time tells: a moment is a whole millisecond, as the time of a direct backup is only once in 10,000 backups.
    /// </summary>
    internal bool LacksUpperBounds => this is { Ordered: true, Chain: null, OpenedAt: null, UpperBounds: null }
        && (TermIdentity is not null || Time.Ticks % TimeSpan.TicksPerMillisecond == 0);

    /// <summary>The upper bound of a group that may have changes from any entry.</summary>
    internal static LogEntryModel NoBound { get; } = new(long.MaxValue, long.MaxValue);

    /// <summary>The last entry of the group from which the backup can have a change; null if that is the group's stated position.</summary>
    internal LogEntryModel? UpperBoundOf(string group) => LacksUpperBounds ? NoBound : UpperBounds?.GetValueOrDefault(group);

    /// <summary>Whether this backup has a space or a part that all the other backups lack.</summary>
    internal bool HasGroupMissingFrom(IEnumerable<BackupDescription> others) =>
        Groups.Any(group => !group.IsMissing && others.All(other => other.Find(group.Prefix) is { IsMissing: true }));

    /// <summary>Returns null if the backup does not list the space or part.</summary>
    internal BackupSpace? Find(string group) => Groups.FirstOrDefault(saved => saved.Prefix == group);

    /// <summary>The revision at which the backup shows the group's keys.</summary>
    internal long RevisionOf(string group) => Find(group)?.From?.Revision ?? Revision;

    /// <summary>Says which group had each key; null if the backup does not say.</summary>
    internal Layout? FindLayout() => Rules is null && Parts is null
        ? Layout.FromSpaces(Groups.Select(space => space.Prefix))
        : LayoutCodec.DecodeRecord(Homes)?.Layout;

    /// <param name="groups">The spaces and parts, in the order of their names.</param>
    /// <param name="layout">Null if the cluster has none.</param>
    internal BackupDescription With(IReadOnlyList<BackupSpace> groups, Layout? layout) => this with
    {
        Spaces = groups.Where(group => !group.IsPart).ToArray() is [_, ..] spaces ? spaces : null,
        Parts = groups.Where(group => group.IsPart).ToArray() is [_, ..] parts ? parts : null,
        Rules = layout?.Rules.All.Select(BackupRule.Of).ToArray(),
        Homes = layout is not null && groups.Any(group => group.IsMissing) ? LayoutCodec.Encode(RaftGroup.MainName, layout) : null,
    };

    internal BackupDescription WithVersioned(IReadOnlyList<string> prefixes) => this with { Versioned = prefixes is [] ? null : prefixes };

    /// <summary>Whether no prefix in <see cref="Without"/> can have keys in this space or part.</summary>
    internal bool HasAllKeysOf(string group) => (Without ?? []).All(prefix => !BackupSpace.IsPartName(group)
        && !group.StartsWith(prefix, StringComparison.Ordinal) && !prefix.StartsWith(group, StringComparison.Ordinal));

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.BackupDescription);

    /// <summary>Returns null if the bytes are not a description.</summary>
    internal static BackupDescription? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var description = JsonSerializer.Deserialize(bytes, BackupJson.Default.BackupDescription);
            return description is { Revision: >= 0 and <= MaxRevision }
                && BackupSpace.AreValid(description.Spaces ?? [])
                && description.Chain?.IsValid != false
                && description.UpperBounds?.Values.All(bound => bound is not null) != false
                && (description.Without ?? []).All(prefix => prefix is { Length: > 0 })
                && description.Versioned is null or { Count: <= VersionRules.MaxCount }
                && (description.Versioned ?? []).All(prefix => prefix is { Length: > 0 and <= VersionRule.MaxPrefixBytes })
                && BackupRule.AreValid(description.Rules ?? [])
                && (description.Parts ?? []).All(part => part is { IsPart: true, LastTerm: >= 0, LastIndex: >= 0 })
                    ? description
                    : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // The highest revision that a backup may contain. No real store reaches it. A restore raises the revision further, and this limit
    // keeps that addition from overflowing.
    private const long MaxRevision = long.MaxValue / 4;
}
