using Microsoft.Extensions.Logging;

namespace Keva.Client.Access;

/// <summary>The token that the client sends. A token from a file follows the changes of that file. Any thread may use this class.</summary>
internal sealed partial class TokenSource(string? token, string? file, TimeProvider clock, ILogger logger)
{
    private const int MaxFileCharacters = 4096;

    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(1);

    private readonly Lock reading = new();
    private volatile string? header = HeaderOf(token);
    private long readAt = clock.GetTimestamp();
    private bool isUnreadable;

    /// <summary>The value of the header <c>Authorization</c>; null without a token.</summary>
    public string? Header
    {
        get
        {
            // Only one request waits for the disk.
            if (file is not null && clock.GetElapsedTime(Volatile.Read(ref readAt)) >= ReadInterval && reading.TryEnter())
            {
                try
                {
                    Reload(file);
                }
                finally
                {
                    reading.Exit();
                }
            }

            return header;
        }
    }

    /// <exception cref="ArgumentException">The text is no token.</exception>
    public static string Parse(string text)
    {
        // Editors and shells often leave a newline after the token.
        var token = text.Trim();
        return token.Length > 0 && token.All(c => c is > ' ' and <= '~')
            ? token
            : throw new ArgumentException("A token must be a single word such as 'keva_…'.", nameof(text));
    }

    /// <summary>A byte order mark, as PowerShell writes one, determines the file's encoding.</summary>
    /// <exception cref="ArgumentException">The file cannot be read, or has no token.</exception>
    public static string Read(string file)
    {
        try
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var reader = new StreamReader(stream);
            var text = new char[MaxFileCharacters];
            var length = reader.ReadBlock(text);
            return length < text.Length ? Parse(new string(text, 0, length)) : throw new IOException("It is too long for a token.");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var reason = exception is ArgumentException ? "It must contain a single word such as 'keva_…'." : exception.Message;
            throw new ArgumentException($"The token cannot be read from {file}. {reason}", exception);
        }
    }

    /// <summary>Call this when a node has refused the header. Returns whether the file has another token by now.</summary>
    public bool HasReplaced(string? refused)
    {
        if (file is null)
        {
            return false;
        }

        lock (reading)
        {
            Reload(file);
            return header != refused;
        }
    }

    private static string? HeaderOf(string? token) => token is null ? null : "Bearer " + token;

    private void Reload(string path)
    {
        Volatile.Write(ref readAt, clock.GetTimestamp());
        try
        {
            if (HeaderOf(Read(path)) is var read && read != header)
            {
                header = read;
                LogChanged(path);
            }

            isUnreadable = false;
        }
        catch (ArgumentException exception)
        {
            // The file may be in the middle of its replacement.
            LogUnreadable(isUnreadable ? LogLevel.Debug : LogLevel.Warning, exception.Message);
            isUnreadable = true;
        }
    }

    [LoggerMessage(40, LogLevel.Information, "The client now uses the new token in {File}.")]
    private partial void LogChanged(string file);

    [LoggerMessage(EventId = 41, Message = "The client keeps its token. {Reason}")]
    private partial void LogUnreadable(LogLevel level, string reason);
}
