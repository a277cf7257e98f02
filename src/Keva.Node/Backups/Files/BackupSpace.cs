using System.Text;
using System.Text.Json.Serialization;
using Keva.Api;
using Keva.Node.Placement.Replicas;
using Keva.Raft;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Backups.Files;

/// <summary>The backup from which a <see cref="BackupCombination"/> has taken a group.</summary>
/// <param name="Time">In UTC.</param>
internal sealed record EarlierState(long Revision, DateTime Time);

/// <summary>A space or a part in the description of a backup.</summary>
/// <param name="Prefix">The prefix of the space's keys.</param>
/// <param name="Group">The number of the space's Raft group.</param>
/// <param name="LastTerm">The term of the last log entry that the backup includes.</param>
/// <param name="LastIndex">The index of that entry.</param>
/// <param name="IsMissing">Whether the backup lacks the keys of the space.</param>
internal sealed record BackupSpace(
    string Prefix, uint Group, long LastTerm, long LastIndex, [property: JsonPropertyName("missing")] bool IsMissing)
{
    /// <summary>How many replicas the group should have; 0 for the default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Replicas { get; init; }

    /// <summary>Null if the group's keys are as new as the backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EarlierState? From { get; init; }

    [JsonIgnore]
    public bool IsPart => IsPartName(Prefix);

    [JsonIgnore]
    public EntryId Applied => new(new LogIndex(LastIndex), new Term(LastTerm));

    [JsonIgnore]
    public LogEntryModel Last => new(LastTerm, LastIndex);

    public static bool IsPartName(string name) => Home.IsPartName(Encoding.UTF8.GetBytes(name));

    /// <inheritdoc cref="Replicas"/>
    public static int ReplicasOf(Space space) => space.HasManyReplicas ? space.Replicas : 0;

    /// <param name="prefix">The prefix of the space's keys.</param>
    /// <param name="group">The number of the space's Raft group.</param>
    /// <param name="applied">The last log entry that the backup includes; null if the backup lacks the space.</param>
    public static BackupSpace Of(ReadOnlyMemory<byte> prefix, uint group, EntryId? applied) =>
        new(Encoding.UTF8.GetString(prefix.Span), group, applied?.Term.Value ?? 0, applied?.Index.Value ?? 0, applied is null);

    /// <summary>Whether a cluster can have these spaces: they are in the order of their prefixes, and none contains another one.</summary>
    public static bool AreValid(IReadOnlyList<BackupSpace?> spaces)
    {
        if (spaces.Count > SpaceOperations.MaxSpaces
            || spaces.Any(space => space is not { Prefix: [.., '/'], LastTerm: >= 0, LastIndex: >= 0 }))
        {
            return false;
        }

        var prefixes = spaces.Select(space => Encoding.UTF8.GetBytes(space!.Prefix)).ToArray();
        return prefixes.All(prefix => prefix.Length <= SpaceOperations.MaxPrefixBytes)
            && prefixes.Zip(prefixes.Skip(1))
                .All(pair => pair.First.SequenceCompareTo(pair.Second) < 0 && !pair.Second.StartsWith(pair.First));
    }
}
