using System.Text.Json.Serialization;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// A member wants to stop. The member writes this record into group 0, and the leader adds its answer. The member repeats the record until
/// it may stop, so each answer rests on the present health.
/// </summary>
/// <param name="Waited">How long the member has been asking. The member measures this, so that an election restarts no wait.</param>
/// <param name="Objection">What speaks against the stop, and is known only to the member; null if nothing does.</param>
/// <param name="MinVoters">For <see cref="StopKind.Leave"/>: a voter stays a member if fewer voters than this would remain.</param>
/// <param name="Answer">Null until the leader has answered.</param>
internal sealed record StopIntent(StopKind Kind, TimeSpan Waited, string? Objection = null, int MinVoters = 0, StopAnswer? Answer = null)
{
    /// <summary>A supervisor repeats its request every second, but a request takes several seconds during an election.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(20);
}

/// <param name="Reason">For people.</param>
/// <param name="Holder">The other member that has the permit; null if the member waits for something else.</param>
internal sealed record StopAnswer(StopOutcome Outcome, string Reason, string? Holder = null)
{
    [JsonIgnore]
    public bool IsGranted => Outcome is StopOutcome.Permit or StopOutcome.Stop;

    public static StopAnswer Wait(string reason) => new(StopOutcome.Wait, reason);
}

/// <summary>What a member with a <see cref="StopIntent"/> must do. The log stores the numbers.</summary>
internal enum StopOutcome
{
    /// <summary>Ask again.</summary>
    Wait = 0,

    /// <summary>Go on. The member has the stop permit.</summary>
    Permit = 1,

    /// <summary>Stop without the permit, because waiting would not help the cluster.</summary>
    Stop = 2,

    /// <summary>Ask again. The desired state has no place for the member, and the leader is removing it.</summary>
    AwaitRemoval = 3,

    /// <summary>Ask again. All pods terminate, and the first pod may return.</summary>
    AwaitFirstPod = 4,

    /// <summary>Do not leave the cluster. Asking again would not help.</summary>
    Stay = 5,

    /// <summary>Ask again. The intent could not be written, or the leader has not answered in time.</summary>
    Unanswered = 6,
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(StopIntent))]
internal sealed partial class StopJson : JsonSerializerContext;
