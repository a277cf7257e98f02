using System.Globalization;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Spaces;

/// <summary>Describes a replica or a backup for people.</summary>
internal static class ReplicaText
{
    public static string AgeOf(DateTimeOffset time) => (TimeProvider.System.GetUtcNow() - time) switch
    {
        { TotalSeconds: < 120 } age => string.Create(CultureInfo.InvariantCulture, $"{Math.Max(0, (int)age.TotalSeconds)} s"),
        { TotalMinutes: < 120 } age => string.Create(CultureInfo.InvariantCulture, $"{(int)age.TotalMinutes} min"),
        { TotalHours: < 48 } age => string.Create(CultureInfo.InvariantCulture, $"{(int)age.TotalHours} h"),
        var age => string.Create(CultureInfo.InvariantCulture, $"{(int)age.TotalDays} days"),
    };

    /// <summary>Says which keys a part has, such as "keys under 'a/' and 'b/'".</summary>
    public static string KeysUnder(IReadOnlyList<string> prefixes) => prefixes is [] || prefixes.Contains("", StringComparer.Ordinal)
        ? "keys with any prefix"
        : $"keys under {NameList.Join(prefixes.Select(prefix => $"'{Terminal.OneLine(prefix)}'"))}";
}
