namespace Keva.Node.Backups.Files;

/// <summary>
/// If a file is not a backup, guesses from its first bytes what kind of file it is. Users sometimes pass the wrong file, or a backup that
/// was altered during copying.
/// </summary>
internal static class ForeignFile
{
    public static string Describe(string name, ReadOnlySpan<byte> begin) => begin switch
    {
        [] => $"{name} is empty, so it is no backup",
        [0x1f, 0x8b, ..] => Compressed(name, "gzip -dc"),
        [0x28, 0xb5, 0x2f, 0xfd, ..] => Compressed(name, "zstd -dc"),
        [0xfd, (byte)'7', (byte)'z', ..] => Compressed(name, "xz -dc"),
        [(byte)'B', (byte)'Z', (byte)'h', ..] => Compressed(name, "bzip2 -dc"),
        [(byte)'{' or (byte)'[', ..] => $"{name} is no backup, but may be JSON: 'keva import' imports JSON into a running cluster",
        _ when begin.StartsWith("SQLite"u8) =>
            $"{name} is a database from a node's working directory, and no backup. "
            + "docs/operations/BACKUP.md says how to use a whole working directory",
        _ when IsBackupAsText(begin) =>
            $"{name} was a backup until a program treated it as text and changed its bytes, as '>' does in PowerShell. "
            + "Let 'keva backup FILE' write the file itself",
        _ => $"{name} is no backup of Keva",
    };

    private static string Compressed(string name, string unpack) =>
        $"{name} is compressed. Unpack it first: {unpack} FILE | keva restore - …";

    private static bool IsBackupAsText(ReadOnlySpan<byte> begin) =>
        begin.IndexOf("Keva"u8) is >= 0 and <= 4 || begin.IndexOf("K\0e\0v\0"u8) is >= 0 and <= 4;
}
