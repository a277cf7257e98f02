using System.Globalization;
using System.Text;
using Keva.Journal.Storage;
using Keva.Node.Security;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services.Access;

/// <summary>
/// Manages the small files for access control in the working directory. The file <c>tokens-asked</c> exists once the cluster requires
/// tokens; it contains <see cref="TokenEndedAt"/> or nothing. At each start, the node writes a new secret to the file
/// <c>bootstrap-secret</c>. Storing the secret there is safe, because a user who can read that file can read the node's data anyway.
/// </summary>
internal sealed class AccessFiles : IAccessState
{
    /// <summary>
    /// The name of the file with which an operator recovers from losing the last admin token. If the operator creates this file in the
    /// working directory, the node allows one new admin token to be created.
    /// </summary>
    public const string BootstrapAgainFile = "bootstrap-again";

    private readonly ILogger logger;
    private readonly string markPath;
    private readonly string bootstrapAgainPath;
    private readonly string secret = TokenSecret.Create();
    private volatile bool areTokensRequired;

    public AccessFiles(string directory, ILogger logger)
    {
        this.logger = logger;
        markPath = MarkPathIn(directory);
        bootstrapAgainPath = Path.Combine(directory, BootstrapAgainFile);
        (areTokensRequired, TokenEndedAt) = ReadMark();
        try
        {
            Write(SecretPathIn(directory), secret);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A node whose disk is full should still serve requests.
            AccessLog.NoBootstrap(logger, exception.Message);
        }
    }

    public bool AreTokensRequired => areTokensRequired;

    public long TokenEndedAt { get; private set; }

    public bool IsBootstrapRequested => File.Exists(bootstrapAgainPath);

    public static string SecretPathIn(string directory) => Path.Combine(directory, "bootstrap-secret");

    /// <summary>Reads <see cref="AreTokensRequired"/> of a node that may be stopped.</summary>
    public static bool AreTokensRequiredIn(string directory) => File.Exists(MarkPathIn(directory));

    public void MarkTokensRequired()
    {
        if (areTokensRequired)
        {
            return;
        }

        try
        {
            Write(markPath, "");
            DirectorySync.FlushNameIfSupported(markPath);
            areTokensRequired = true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The node reads the file only after a restart. It retries the write the next time a token changes.
            AccessLog.MarkNotSaved(logger, markPath, exception.Message);
        }
    }

    public void RecordTokenEnded(long revision)
    {
        TokenEndedAt = revision;
        try
        {
            // Replace the file atomically. If the node restarted while the file was missing, it would admit requests that have no token.
            AtomicFile.Write(markPath, Encoding.ASCII.GetBytes(revision.ToString(CultureInfo.InvariantCulture)));
            areTokensRequired = true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A node whose disk is full should still serve requests.
            AccessLog.MarkNotSaved(logger, markPath, exception.Message);
        }
    }

    public bool IsBootstrapSecret(string text) => TokenSecret.AreEqual(text, secret);

    public bool TryTakeBootstrapRequest()
    {
        try
        {
            var isWanted = IsBootstrapRequested;
            File.Delete(bootstrapAgainPath);
            return isWanted;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The file permits only one new admin token, so it must be deleted when it is used. If deleting fails, refuse the request.
            return false;
        }
    }

    public void RestoreBootstrapRequest()
    {
        try
        {
            PrivateFile.CreateIfMissing(bootstrapAgainPath);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The next refusal tells the operator to create the file.
        }
    }

    private (bool IsThere, long Revision) ReadMark()
    {
        if (!File.Exists(markPath))
        {
            return (false, 0);
        }

        try
        {
            return (
                true,
                long.TryParse(File.ReadAllText(markPath), NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
                    ? revision
                    : 0);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The file cannot be read, so it is unknown which tokens on the node's disk have expired or been revoked. Trust none of them
            // until the cluster has confirmed its tokens.
            return (true, long.MaxValue);
        }
    }

    private static string MarkPathIn(string directory) => Path.Combine(directory, "tokens-asked");

    private static void Write(string path, string text)
    {
        // Delete the existing file first. Other users may be able to read it, and writing to it would not change its permissions.
        File.Delete(path);
        using var writer = new StreamWriter(PrivateFile.Create(path));
        writer.Write(text);
    }
}
