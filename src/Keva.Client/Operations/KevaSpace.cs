using System.Text.Json.Serialization;

namespace Keva.Client.Operations;

/// <summary>A space: a part of the key tree that has a Raft group of its own. The group runs on a subset of the nodes.</summary>
/// <param name="Prefix">
/// The prefix of all keys in the space, such as <c>cache/</c>. For a part of the spread keys: its name, such as <c>part:7</c>.
/// Only the prefix of a space ends with a slash.
/// </param>
/// <param name="Members">The names of the nodes that have a replica.</param>
public sealed record KevaSpace(string Prefix, IReadOnlyList<string> Members)
{
    /// <summary>The nodes that will have a replica when the current move has finished; null if no replica is moving.</summary>
    public IReadOnlyList<string>? MovingTo { get; init; }

    /// <summary>Those <see cref="Members"/> that are no longer in the cluster. A new node with the same name lacks the replica.</summary>
    public IReadOnlyList<string> Removed { get; init => field = value ?? []; } = [];

    /// <summary>Whether so many members were removed that the space serves again only after it is rebuilt or restored.</summary>
    [JsonPropertyName("lost")]
    public bool IsLost { get; init; }

    /// <summary>Whether the space waits for its keys from a backup or a surviving replica. It serves nothing until then.</summary>
    [JsonPropertyName("restoring")]
    public bool IsRestoring { get; init; }

    /// <summary>Whether the space is being deleted.</summary>
    [JsonPropertyName("ending")]
    public bool IsEnding { get; init; }

    /// <summary>The name of the space's leader; null if there is no leader, or if no node with a replica answers.</summary>
    public string? Leader { get; init; }

    /// <summary>How many keys the space has; null if no member is known to be up to date.</summary>
    public long? Keys { get; init; }

    /// <summary>The total size of the space's keys and values, in bytes; null if <see cref="Keys"/> is null.</summary>
    public long? Bytes { get; init; }

    /// <summary>The health of the members, and how many failures the space survives.</summary>
    public KevaSpaceHealth Health { get; init; } = new(HasQuorum: null, 0, [], "", []);
}

/// <summary>The health of a space's members.</summary>
/// <param name="HasQuorum">Whether the space accepts writes; null if the answering node does not know.</param>
/// <param name="Survives">How many more failures the space survives.</param>
/// <param name="MayStop">The members that can be stopped, one at a time, without interrupting writes.</param>
/// <param name="Sentence">A summary for people.</param>
/// <param name="Problems">The problems of individual members, as text for people to read.</param>
public sealed record KevaSpaceHealth(
    bool? HasQuorum, int Survives, IReadOnlyList<string> MayStop, string Sentence, IReadOnlyList<string> Problems);
