using System.Globalization;
using System.Text.Json.Serialization;

namespace Keva.Node.Backups.Files;

/// <summary>In the description of a backup: which change files continue the backup.</summary>
/// <param name="Id">The id of the chain, as in the names of its files.</param>
/// <param name="File">The number of the first file that the backup needs.</param>
/// <param name="Without">The prefixes that the chain leaves out.</param>
internal sealed record ChainLink(string Id, long File, IReadOnlyList<string> Without)
{
    /// <summary>A time at which all writes in the backup had been made, in UTC. The description's own time may be earlier.</summary>
    public DateTime OpenedAt { get; init; }

    [JsonIgnore]
    public bool IsValid => File >= 1 && Without.All(prefix => prefix is { Length: > 0 });

    public static string IdOf(ulong chain) => chain.ToString("x16", CultureInfo.InvariantCulture);
}
