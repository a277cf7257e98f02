using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Keva.Cli.Commands.Spreading;

/// <summary>Finds the Raft group in which the cluster wants a key.</summary>
internal static class KeyGroups
{
    /// <summary>The name of the key's group; empty for the main group.</summary>
    public static string GroupOf(this SpreadModel layout, string key) => layout.RuleOf(key) switch
    {
        { Home: SpreadRuleModel.InSpace } space => space.Prefix,
        { Home: SpreadRuleModel.InParts } rule =>
            string.Create(CultureInfo.InvariantCulture, $"part:{PartOf(StemOf(key, rule), layout.Parts)}"),
        _ => "",
    };

    private static string StemOf(string key, SpreadRuleModel rule) =>
        rule.Together is { Length: > 0 } delimiter
        && key.IndexOf(delimiter, rule.Prefix.Length, StringComparison.Ordinal) is >= 0 and var at
            ? key[..(at + delimiter.Length)]
            : key;

    // Jump consistent hash, as the nodes compute it.
    private static long PartOf(string stem, int parts)
    {
        var hash = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(stem)));
        var part = 0L;
        for (var next = 0L; next < parts; next = (long)((part + 1) * ((double)(1L << 31) / ((hash >> 33) + 1))))
        {
            part = next;
            hash = unchecked((hash * 2862933555777941757) + 1);
        }

        return part;
    }
}
