using Keva.Node.Configuration.Hocon;

namespace Keva.Node.Configuration.Layers;

/// <summary>Reads configuration files from the disk, and refuses files that are too large.</summary>
internal static class ConfigurationFile
{
    public const int MaxBytes = 1024 * 1024;

    /// <exception cref="IOException">
    /// The file does not exist, is not a regular file, is too long, or cannot be read. The message says which.
    /// </exception>
    public static byte[] Read(string path)
    {
        try
        {
            if (Directory.Exists(path))
            {
                throw new IOException("it is a directory, not a file");
            }

            using var stream = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var content = new MemoryStream();
            var buffer = new byte[64 * 1024];
            int count;
            while ((count = stream.Read(buffer)) > 0)
            {
                content.Write(buffer, 0, count);
                if (content.Length > MaxBytes)
                {
                    throw new IOException($"it is longer than {ByteSizeFormat.Render(MaxBytes)}");
                }
            }

            return content.ToArray();
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new IOException("there is no such file", missing);
        }
        catch (Exception refused) when (refused is UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new IOException(refused.Message, refused);
        }
    }

    /// <inheritdoc cref="Read(string)"/>
    public static HoconSource ReadHocon(string path) => new(path, Read(path), Path.GetFullPath(path));

    /// <summary>
    /// Opens included files on the disk, as a <see cref="HoconIncludeReader"/>. The extension <c>.conf</c> may be left out.
    /// </summary>
    /// <exception cref="IOException">The file exists but cannot be read.</exception>
    public static HoconSource? ReadInclude(HoconSource includingFile, string name)
    {
        if (name.Length == 0 || name.Contains('\0', StringComparison.Ordinal))
        {
            return null;
        }

        var directory = Path.GetDirectoryName(includingFile.FullPath) ?? "";
        foreach (var candidate in (ReadOnlySpan<string>)[name, name + ".conf"])
        {
            var path = Path.Combine(directory, candidate);
            if (File.Exists(path))
            {
                var shownDirectory = Path.GetDirectoryName(includingFile.Name) ?? "";
                return new HoconSource(Path.Combine(shownDirectory, candidate), Read(path), Path.GetFullPath(path));
            }
        }

        return null;
    }
}
