using System.Text;
using Keva.Journal.Storage;

namespace Keva.Cli.Security;

/// <summary>
/// A new file for a token that is about to be created. The file is created before the token. So if the path cannot be written, the command
/// fails before it creates a token whose secret would be lost. If no token is written, the file is deleted.
/// </summary>
internal sealed class TokenFile(string path) : IDisposable
{
    private readonly FileStream stream = PrivateFile.Create(path);
    private bool isWritten;

    /// <exception cref="IOException">The token could not be written to the disk.</exception>
    public void Write(string token)
    {
        stream.Write(Encoding.ASCII.GetBytes(token + "\n"));
        stream.Flush();
        FileSync.FlushIfSupported(stream.SafeFileHandle, path);
        DirectorySync.FlushNameIfSupported(path);
        isWritten = true;
    }

    public void Dispose()
    {
        try
        {
            stream.Dispose();
        }
        catch (IOException)
        {
            // The file is being discarded, so the unwritten rest of the buffer does not matter.
        }

        if (!isWritten)
        {
            File.Delete(path);
        }
    }
}
