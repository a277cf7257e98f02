using System.CommandLine;
using System.Diagnostics.CodeAnalysis;

namespace Keva.Cli;

/// <summary>
/// Finds the token that the program sends to nodes. The token is never passed as a command-line argument, because all users of a machine
/// can read the arguments of every process on that machine.
/// </summary>
internal static class ClientToken
{
    public const string Variable = "KEVA_TOKEN";
    private const string OptionName = "--token-file";
    private const int MaxBytes = 4096;

    /// <param name="recursive">Whether subcommands have the option, too.</param>
    public static Option<string?> CreateOption(bool recursive = false) => new(OptionName)
    {
        Description = $"a file with the token that the cluster asks for (default: the token in {Variable})",
        HelpName = "file",
        Recursive = recursive,
    };

    /// <summary>Finds the token. If the result is true and the token is null, the user has given none.</summary>
    public static bool TryFind(string? file, out string? token, [NotNullWhen(false)] out string? problem)
    {
        token = null;
        problem = null;
        var source = OptionName;
        string text;
        if (file is null)
        {
            text = Environment.GetEnvironmentVariable(Variable) ?? "";
            source = Variable;
            if (text.Length == 0)
            {
                return true;
            }
        }
        else if (!TryRead(file, out text!, out problem))
        {
            return false;
        }

        // Editors and shells often add a newline after the token.
        token = text.Trim();
        if (token.Length == 0 || token.Any(c => c is <= ' ' or > '~'))
        {
            token = null;
            problem = $"{source} has no valid token: a token is a single word such as 'keva_…'";
        }

        return problem is null;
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
}
