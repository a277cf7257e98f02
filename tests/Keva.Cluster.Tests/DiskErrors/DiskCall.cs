using System.Globalization;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>A call that <c>failing-disk.c</c> has recorded.</summary>
/// <param name="File">The path of the file or directory. The disk's root is "/".</param>
internal sealed record DiskCall(string Kind, string File, bool HasFailed, int Offset, int Length, string NewName)
{
    public const string Write = "write";
    public const string Sync = "sync";
    public const string Rename = "rename";

    public static DiskCall Parse(string line)
    {
        var fields = line.Split('\t');
        var offset = int.Parse(fields[3], CultureInfo.InvariantCulture);
        var length = int.Parse(fields[4], CultureInfo.InvariantCulture);
        return new DiskCall(fields[0], fields[1], HasFailed: fields[2] != "0", offset, length, fields[5]);
    }

    public bool IsGood(string kind, string? file) => !HasFailed && Kind == kind && File == file;
}
