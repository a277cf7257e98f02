using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Security;

/// <summary>
/// Finds the token that the program sends to nodes. The token is never passed as a command-line argument, because all users of a machine
/// can read the arguments of every process on that machine.
/// </summary>
internal static class ClientToken
{
    public const string Variable = "KEVA_TOKEN";
    private const string FileVariable = KevaClientOptions.TokenFileVariable;
    private const string OptionName = "--token-file";
    private const int MaxBytes = 4096;

    // A command may look for its token several times, but the standard input has it only once.
    private static readonly Lazy<string> FirstLineOfInput = new(ReadFirstLine);
    private static readonly Lazy<string?> TokenOfFileVariable = new(ReadFileOfVariable);

    /// <param name="recursive">Whether subcommands have the option, too.</param>
    public static Option<string?> CreateOption(bool recursive = false) => new(OptionName)
    {
        Description = $"a file with the token, or - for the first line of the standard input (default: {Variable}, or {FileVariable})",
        HelpName = "file",
        Recursive = recursive,
    };

    /// <summary>Finds the token. If the result is true and the token is null, the user has given none.</summary>
    public static bool TryFind(string? file, out string? token, [NotNullWhen(false)] out string? problem)
    {
        (token, problem) = (null, null);
        if (file == "-")
        {
            // A terminal would show the token.
            return TryParse(Console.IsInputRedirected ? FirstLineOfInput.Value : "", "the standard input", out token, out problem);
        }

        if (file is not null)
        {
            return TryRead(file, out var text, out problem) && TryParse(text, OptionName, out token, out problem);
        }

        if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } given)
        {
            return TryParse(given, Variable, out token, out problem);
        }

        token = TokenOfFileVariable.Value;
        return true;
    }

    /// <summary>
    /// Reads a file as text. If the file begins with a byte order mark, as files written by PowerShell do, the mark determines the
    /// encoding.
    /// </summary>
    public static bool TryRead(string file, [NotNullWhen(true)] out string? text, [NotNullWhen(false)] out string? problem)
    {
        text = null;
        problem = null;
        try
        {
            if (new FileInfo(file) is { Exists: true, Length: > MaxBytes })
            {
                problem = $"{file} is too long for a token";
                return false;
            }

            text = File.ReadAllText(file);
            return true;
        }
        catch (Exception exception)
            when (exception is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            problem = exception.Message;
            return false;
        }
    }

    private static bool TryParse(string text, string source, out string? token, [NotNullWhen(false)] out string? problem)
    {
        // Editors and shells often add a newline after the token.
        text = text.Trim();
        token = text.Length == 0 || text.Any(c => c is <= ' ' or > '~') ? null : text;
        problem = token is null ? $"{source} has no valid token: a token is a single word such as 'keva_…'" : null;
        return problem is null;
    }

    /// <summary>
    /// An unusable file is only a warning, because a script may set the variable for an application, and then run the command that fills
    /// the file.
    /// </summary>
    private static string? ReadFileOfVariable()
    {
        string? token = null;
        if (Environment.GetEnvironmentVariable(FileVariable) is { Length: > 0 } file
            && !(TryRead(file, out var text, out var problem) && TryParse(text, file, out token, out problem)))
        {
            Terminal.Error($"ignoring {FileVariable}: {problem}");
        }

        return token;
    }

    /// <summary>Reads byte by byte, so that the command gets all further lines. Returns no text for an overlong line.</summary>
    private static string ReadFirstLine()
    {
        using var input = StandardStreams.OpenInput();
        var line = new byte[MaxBytes];
        for (var length = 0; length < line.Length; length++)
        {
            if (input.Read(line, length, 1) == 0 || line[length] == '\n')
            {
                return Encoding.UTF8.GetString(line, 0, length).TrimStart('\uFEFF');
            }
        }

        return "";
    }
}
