namespace Keva.Node.Health;

/// <summary>A part of an <see cref="Advice"/> that can also stand alone, as a line of the dashboard.</summary>
/// <param name="Command">The command with which the clause ends, for the reader to copy.</param>
internal sealed record Clause(string Words, string? Command = null)
{
    public string Text => Command is null ? Words : $"{Words}: {Command}";

    /// <summary>The clause as a sentence, without its command.</summary>
    public string Sentence => Alone + (Command is null ? "." : ":");

    private string Alone { get; init; } = char.ToUpperInvariant(Words[0]) + Words[1..];

    public static implicit operator Clause(string words) => new(words);

    /// <summary>A clause that begins with the name of a node or of a program, which keeps its spelling.</summary>
    public static Clause NameFirst(string words) => new(words) { Alone = words };

    /// <summary>A warning that holds until the steps are done. The dashboard shows it before these steps.</summary>
    public static Clause UntilThen(string words) => new($"until then, {words}") { Alone = $"For now, {words}" };
}
