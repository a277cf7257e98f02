using System.Globalization;

namespace Keva.Simulator.PlantedBugs;

/// <summary>
/// The seed that has last caught each planted bug, in one file per bug. A cached seed is only a hint: a search tries it first, and goes on
/// if it no longer catches the bug.
/// </summary>
internal sealed class SeedCache(string directory)
{
    /// <summary>All checkouts of a user share this cache. The builds of releases are beside it.</summary>
    public static SeedCache OfUser()
    {
        var caches = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } chosen
            ? chosen
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");
        return new SeedCache(Path.Combine(caches, "keva", "planted-seeds"));
    }

    /// <summary>Returns null if the bug has no file, or a damaged one.</summary>
    public int? Find(string bug)
    {
        var path = Path.Combine(directory, bug);
        return File.Exists(path) && int.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var seed) ? seed : null;
    }

    public void Save(string bug, int seed)
    {
        Directory.CreateDirectory(directory);
        File.WriteAllText(Path.Combine(directory, bug), seed.ToString(CultureInfo.InvariantCulture));
    }
}
