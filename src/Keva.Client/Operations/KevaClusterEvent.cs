using System.Text.Json.Serialization;

namespace Keva.Client.Operations;

/// <summary>An event of the cluster, as a node saw it.</summary>
/// <param name="Kind">
/// What happened, such as <c>member_failed</c>. <c>lost</c> means that the node no longer has some of the events before
/// this one. Later releases may add other kinds.
/// </param>
/// <param name="Sentence">A description for people.</param>
public sealed record KevaClusterEvent([property: JsonPropertyName("event")] string Kind, string Sentence)
{
    /// <summary>
    /// The id of the event. Each event has a higher id than the previous event. To continue a watch later, store the id of the last event.
    /// </summary>
    public long Id { get; init; }

    public DateTimeOffset Time { get; init; }

    /// <summary>The name of the member that the event is about.</summary>
    public string? Member { get; init; }

    public long Term { get; init; }
}
