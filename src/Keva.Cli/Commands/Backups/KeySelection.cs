using System.Text;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;

namespace Keva.Cli.Commands.Backups;

/// <summary>The keys that a restore concerns.</summary>
/// <param name="IsOneKey">Whether only the key that equals the prefix counts.</param>
internal sealed record KeySelection(string Prefix, bool IsOneKey = false)
{
    public static KeySelection All { get; } = new("");

    public byte[] Bytes { get; } = Encoding.UTF8.GetBytes(Prefix);

    /// <summary>The keys of a part have no prefix.</summary>
    public static KeySelection OfGroup(string? group) => group is null || BackupSpace.IsPartName(group) ? All : new(group);

    public bool Contains(ReadOnlySpan<byte> key) => IsOneKey ? key.SequenceEqual(Bytes) : key.StartsWith(Bytes);

    /// <summary>Whether a selected key can have this prefix.</summary>
    public bool Overlaps(string other) =>
        Prefix.StartsWith(other, StringComparison.Ordinal) || (!IsOneKey && other.StartsWith(Prefix, StringComparison.Ordinal));

    public override string ToString() => $"'{Terminal.OneLine(Prefix)}'";
}
