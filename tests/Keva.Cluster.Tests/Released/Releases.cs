using Keva.Benchmarks;
using Keva.Cluster.Tests.Released.Lists;
using Keva.Tests;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// What the releases have recorded. Each release has a directory with its data. The latest release also has lists that were generated from
/// its program. Each line of these lists must stay true, unless the <see cref="Changelog"/> declares the difference. New lines may be
/// added. The exception is a line "A needs B", which names a required input: it may disappear, but A must not gain requirements.
/// </summary>
internal static class Releases
{
    /// <summary>The commit of the latest release. It is the only old program that tests start.</summary>
    /// <remarks>scripts/lib/stages.sh reads this line.</remarks>
    public const string Neighbour = "d51539f";

    /// <summary>The version of <see cref="Neighbour"/>, and the name of its directory.</summary>
    public const string NeighbourVersion = "1.3.0";

    /// <summary>A directory to write the lists and the data of today's program to, for a release that is being made.</summary>
    public const string WriteVariable = "KEVA_WRITE_RELEASED";

    private const string Needs = " needs ";
    private const int MaxShown = 20;

    /// <summary>The highest command version that <see cref="Neighbour"/> reads.</summary>
    public static int NeighbourCommandVersion => LinesOf(LogList.FileName).Max(LogList.VersionOf);

    /// <summary>A cluster that forms with this setting admits nodes of <see cref="Neighbour"/>.</summary>
    public static string NeighbourSetting => FormattableString.Invariant($"cluster.command-version={NeighbourCommandVersion}");

    /// <summary>The directory that is being written, if any.</summary>
    public static string? Written =>
        Environment.GetEnvironmentVariable(WriteVariable) is { Length: > 0 } path ? Path.GetFullPath(path) : null;

    /// <summary>The directories of all releases, but for the one that is being made.</summary>
    public static IReadOnlyList<string> Directories { get; } =
        [.. Directory.GetDirectories(Path.Combine(AppContext.BaseDirectory, "Released"))
            .Where(path => Path.GetFileName(path) != Path.GetFileName(Written))
            .Order(StringComparer.Ordinal)];

    /// <summary>The directories of all releases, and of the one that is being made.</summary>
    public static IEnumerable<string> DirectoriesWithWritten => Written is { } written ? Directories.Append(written) : Directories;

    /// <summary>The ordinary build of a release. Only a test that runs without the scripts builds it here.</summary>
    public static async Task<string> ProgramOfAsync(string commit)
    {
        Assert.True(
            Environment.GetEnvironmentVariable("KEVA_BUILT_RELEASES")?.Contains(commit, StringComparison.Ordinal) != false,
            $"This stage has not built {commit}, and a build would stall the running nodes. Tests start only the latest release.");
        return (await new ReleasedBuilds(Repository.Root).ForCommitAsync(commit, prefersNative: false, CancellationToken.None)).Program;
    }

    /// <summary>The path of a file that a release has recorded.</summary>
    public static string PathOf(string release, string file) => Path.Combine(AppContext.BaseDirectory, "Released", release, file);

    /// <summary>The names of the releases that have the file, and of the one that is being made.</summary>
    public static TheoryData<string> NamesWith(string file) =>
        [.. DirectoriesWithWritten
            .Where(directory => directory == Written || File.Exists(Path.Combine(directory, file)))
            .Select(directory => Path.GetFileName(directory)!)];

    /// <summary>Returns the path of a release's archive. If that release is being made, first creates the archive.</summary>
    public static async Task<string> ArchiveAsync(string release, string file, Func<string, Task> create)
    {
        var directory = DirectoriesWithWritten.Single(directory => Path.GetFileName(directory) == release);
        var archive = Path.Combine(directory, file);
        if (directory == Written)
        {
            await create(archive);
        }

        return archive;
    }

    /// <summary>The lines of a list of <see cref="Neighbour"/>.</summary>
    public static string[] LinesOf(string file) => File.ReadAllLines(PathOf(NeighbourVersion, file));

    /// <summary>Fails if today's program breaks a promise of the latest release, and the changelog does not say so.</summary>
    /// <param name="file">The name of the list.</param>
    /// <param name="today">What the program promises now, in any order.</param>
    /// <param name="mayHold">Whether a missing line may still be true, because it cannot be observed at the moment.</param>
    public static void AssertKept(string file, IEnumerable<string> today, Func<string, bool>? mayHold = null)
    {
        var lines = today.ToHashSet(StringComparer.Ordinal);
        Write(file, lines);

        // A new list has nothing to compare with until its release becomes the neighbour.
        if (Written is not null && !File.Exists(PathOf(NeighbourVersion, file)))
        {
            return;
        }

        var broken = Broken([.. LinesOf(file).Where(line => mayHold?.Invoke(line) != true)], lines, Changelog.Current);
        Assert.True(broken.Count == 0, DescribeBroken(file, broken));
    }

    /// <summary>Writes a list if a release is being made.</summary>
    public static void Write(string file, IEnumerable<string> lines)
    {
        if (Written is { } directory)
        {
            Directory.CreateDirectory(directory);
            File.WriteAllLines(Path.Combine(directory, file), lines.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        }
    }

    /// <summary>The broken promises that the changelog does not declare, one per line.</summary>
    internal static IReadOnlyList<string> Broken(IReadOnlyCollection<string> released, IReadOnlySet<string> today, Changelog changelog)
    {
        var known = released.ToHashSet(StringComparer.Ordinal);
        var gone = released.Where(line => !line.Contains(Needs, StringComparison.Ordinal) && !today.Contains(line));
        var required = today.Where(line =>
            !known.Contains(line) && line.IndexOf(Needs, StringComparison.Ordinal) is var end and > 0 && known.Contains(line[..end]));
        return
        [
            .. gone.Where(line => !changelog.Declares(line)).Select(line => "gone: " + line),
            .. required.Where(line => !changelog.Declares(line)).Select(line => "new:  " + line),
        ];
    }

    private static string DescribeBroken(string file, IReadOnlyList<string> broken) =>
        $"""
        Release {NeighbourVersion} promised otherwise ({file}):
          {string.Join("\n  ", broken.Take(MaxShown))}{(broken.Count > MaxShown ? $"\n  and {broken.Count - MaxShown} more" : "")}
        If users gain from this change, write an upgrade step into CHANGELOG.md, and below that step: <!-- differs: LINE -->
        Otherwise keep the promise. Never edit a release's list. See "Releases" in docs/development/TESTING.md.
        """;
}
