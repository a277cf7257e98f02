using System.CommandLine;
using Keva.Cli.Arguments;
using Keva.Journal.Storage;

namespace Keva.Cli.Commands.Shell;

/// <summary>
/// Remembers the lines that the user has entered. The history in memory contains the complete lines. The file, which only the user can
/// read, contains nothing that may be secret: no values of <c>kv set</c>, no arguments of the <c>keys</c> command (they may be encryption
/// keys), no lines that begin with a space, and no lines that cannot be parsed.
/// </summary>
internal sealed class ShellHistory
{
    private const int MaxLines = 1_000;

    private readonly string? file;
    private readonly RootCommand root;
    private readonly List<string> lines;

    /// <param name="file">The file for the history; null for none.</param>
    /// <param name="root">The program's commands, which are needed to parse the lines.</param>
    public ShellHistory(string? file, RootCommand root)
    {
        this.file = file;
        this.root = root;
        lines = Load(file);
    }

    public IReadOnlyList<string> Lines => lines;

    /// <summary>The history file in the user's configuration directory; null if there is no such directory.</summary>
    public static string? DefaultFile =>
        Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify)
            is { Length: > 0 } directory
            ? Path.Combine(directory, "keva", "shell_history")
            : null;

    public void Add(string line)
    {
        if (line.Length == 0 || line == lines.LastOrDefault())
        {
            return;
        }

        lines.Add(line);
        if (file is not null && Redact(line) is { } shown)
        {
            Append(file, shown);
        }
    }

    /// <summary>The part of a line that may be saved in the history file; null if no part may be saved.</summary>
    internal string? Redact(string line)
    {
        var parsed = ShellWords.Split(line);
        if (line.StartsWith(' ') || parsed.OpenQuote is not null)
        {
            return null;
        }

        var words = parsed.Words is ["keva", ..] ? parsed.Words.Skip(1).ToList() : parsed.Words;
        var result = CommandRunner.Parse(root, words);
        var path = HelpText.PathOf(result.CommandResult.Command);
        return path switch
        {
            // Keep the key, but not its value.
            "keva kv set" => result.CommandResult.Command.Arguments is [var key, ..] && result.GetResult(key) is { Tokens: [var token, ..] }
                ? $"kv set {ShellWords.Quote(token.Value)} "
                : null,
            "keva keys" => "keys ",
            "keva" or "keva kv" => null,
            _ => line,
        };
    }

    private static List<string> Load(string? file)
    {
        try
        {
            return file is not null && File.Exists(file) ? [.. File.ReadLines(file).TakeLast(MaxLines)] : [];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static void Append(string file, string line)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            using var writer = new StreamWriter(PrivateFile.Open(file, new() { Mode = FileMode.Append, Access = FileAccess.Write }));
            writer.Write(line + "\n");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The shell also works without a history file.
        }
    }
}
