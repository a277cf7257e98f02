using System.Text.Json.Serialization;

namespace Keva.Api;

/// <summary>
/// The health of all spaces together. It names nodes, but no spaces, so every client may see it, and its size does not grow with the number
/// of spaces.
/// </summary>
internal sealed record SpaceSummary
{
    public static readonly SpaceSummary None = new();

    public int Count { get; init; }

    /// <summary>How many of the spaces are parts, which hold spread keys.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Parts { get; init; }

    /// <summary>What to call one of these groups in a sentence.</summary>
    [JsonIgnore]
    public string Noun => NounOf(Count, Parts);

    /// <summary>How many spaces have all their replicas.</summary>
    public int Whole { get; init; }

    /// <summary>How many spaces accept no writes because too few replicas serve. The lost spaces are among them.</summary>
    public int WithoutQuorum { get; init; }

    /// <summary>How many spaces cannot return by themselves, because most of their nodes were removed.</summary>
    public int Lost { get; init; }

    /// <summary>How many spaces wait for their keys.</summary>
    public int Restoring { get; init; }

    /// <summary>For how many spaces nobody could find out whether they accept writes.</summary>
    public int Unknown { get; init; }

    /// <summary>How many more failures the weakest space survives; negative if a space accepts no writes.</summary>
    public int Spare { get; init; }

    /// <summary>The nodes that must not stop, because a space needs them.</summary>
    public IReadOnlyList<string> Needed { get; init => field = value ?? []; } = [];

    /// <summary>The members whose removal has begun. They get no replicas.</summary>
    public IReadOnlyList<string> Leaving { get; init => field = value ?? []; } = [];

    /// <summary>The members that have a replica, but do not answer.</summary>
    public IReadOnlyList<string> Missing { get; init => field = value ?? []; } = [];

    /// <summary>A user who has only spread keys has never heard of spaces.</summary>
    public static string NounOf(int count, int parts)
    {
        if (parts == 0)
        {
            return "space";
        }

        return parts == count ? "part" : "group";
    }
}
