using System.Runtime.CompilerServices;
using System.Text;

namespace Keva.Cli.Printing;

/// <summary>
/// Provides access to the standard input. A command reads a value from the standard input if the user passes <c>-</c> in place of that
/// value. <c>keva shell</c> reads its commands from the standard input.
/// </summary>
internal sealed class CommandInput
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private CommandInput(bool hasCommands)
    {
        HasCommands = hasCommands;
    }

    /// <summary>The command may read the standard input.</summary>
    public static CommandInput Standard { get; } = new(hasCommands: false);

    /// <summary>The command may not read the standard input, because <c>keva shell</c> reads commands from it.</summary>
    public static CommandInput Commands { get; } = new(hasCommands: true);

    /// <summary>
    /// Whether commands are read from the standard input. If so, the output contains the results of many commands, one after the other.
    /// </summary>
    public bool HasCommands { get; }

    /// <exception cref="InputException">The standard input cannot be read.</exception>
    public async Task<byte[]> ReadAllAsync(CancellationToken cancellation)
    {
        if (HasCommands)
        {
            throw new InputException(
                "'-' does not work in this shell, because the shell itself reads the standard input; "
                + "give the value, or run 'keva kv set' outside of the shell");
        }

        try
        {
            await using var input = StandardStreams.OpenInput();
            using var bytes = new MemoryStream();
            await input.CopyToAsync(bytes, cancellation);
            return bytes.ToArray();
        }
        catch (Exception exception) when (IsUnreadable(exception))
        {
            throw Unreadable(exception);
        }
    }

    /// <summary>
    /// Reads the lines of the standard input, without the byte order mark that some editors write at the beginning of a file.
    /// </summary>
    /// <exception cref="InputException">The standard input cannot be read, or a line is not UTF-8.</exception>
    public static async IAsyncEnumerable<string> ReadLinesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        // Latin-1 turns each byte into one character. Each line is then decoded as UTF-8 separately, so that the commands before an invalid
        // line still run.
        using var reader = new StreamReader(StandardStreams.OpenInput(), Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        for (var number = 1; await ReadLineAsync(reader, cancellation) is { } line; number++)
        {
            var text = Decode(Encoding.Latin1.GetBytes(line))
                ?? throw new InputException(
                    FormattableString.Invariant($"line {number} is not UTF-8 text; this line and all lines after it were not run"));
            yield return number == 1 ? text.TrimStart('\uFEFF') : text;
        }
    }

    private static string? Decode(byte[] line)
    {
        try
        {
            return StrictUtf8.GetString(line);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    private static async Task<string?> ReadLineAsync(StreamReader reader, CancellationToken cancellation)
    {
        try
        {
            return await reader.ReadLineAsync(cancellation);
        }
        catch (Exception exception) when (IsUnreadable(exception))
        {
            throw Unreadable(exception);
        }
    }

    private static bool IsUnreadable(Exception exception) => exception is IOException or UnauthorizedAccessException;

    private static InputException Unreadable(Exception exception) =>
        new($"the standard input cannot be read: {exception.Message}", ExitCode.Failure);
}
