using Keva.Benchmarks;
using Keva.Cluster.Tests.Released.Lists;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// The compatibility promises of each release. Each release has a directory of lists generated from its program. Every line must stay true
/// for ever, and new lines may be added. The exception is a line "A needs B", which names a required input: it may disappear, but A must
/// not gain requirements. The list generators must keep their wording unchanged.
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
    public static int NeighbourCommandVersion =>
        ListsOf(LogList.FileName).Single(list => list.Release == NeighbourVersion).Lines.Max(LogList.VersionOf);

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

    /// <summary>The lines of a list of every release that has it, with the release's name. Older releases lack some lists.</summary>
    public static IEnumerable<(string Release, string[] Lines)> ListsOf(string file) =>
        Directories
            .Where(directory => File.Exists(Path.Combine(directory, file)))
            .Select(directory => (Path.GetFileName(directory), File.ReadAllLines(Path.Combine(directory, file))));

    /// <summary>Fails if today's program breaks a promise of any release.</summary>
    /// <param name="file">The name of the list.</param>
    /// <param name="today">What the program promises now, in any order.</param>
    /// <param name="mayHold">Whether a missing line may still be true, because it cannot be observed at the moment.</param>
    public static void AssertKept(string file, IEnumerable<string> today, Func<string, bool>? mayHold = null)
    {
        var lines = today.ToHashSet(StringComparer.Ordinal);
        Write(file, lines);
        Assert.True(Directories.Count > 0 || Written is not null, "there is no release to compare with");
        var complaints = ListsOf(file)
            .Select(list => (list.Release, Broken: Broken([.. list.Lines.Where(line => mayHold?.Invoke(line) != true)], lines)))
            .Where(list => list.Broken.Count > 0)
            .Select(list => DescribeBroken(file, list.Release, list.Broken))
            .ToArray();
        Assert.True(complaints.Length == 0, string.Concat(complaints));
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

    /// <summary>The broken promises, one per line.</summary>
    internal static IReadOnlyList<string> Broken(IReadOnlyCollection<string> released, IReadOnlySet<string> today)
    {
        var known = released.ToHashSet(StringComparer.Ordinal);
        return
        [
            .. released
                .Where(line => !line.Contains(Needs, StringComparison.Ordinal) && !today.Contains(line))
                .Select(line => "gone: " + line),
            .. today.Where(line =>
                !known.Contains(line) && line.IndexOf(Needs, StringComparison.Ordinal) is var end and > 0 && known.Contains(line[..end]))
                .Select(line => "new:  " + line),
        ];
    }

    private static string DescribeBroken(string file, string release, IReadOnlyList<string> broken) =>
        $"""
        Release {release} promised otherwise ({file}):
          {string.Join("\n  ", broken.Take(MaxShown))}{(broken.Count > MaxShown ? $"\n  and {broken.Count - MaxShown} more" : "")}
        Programs and scripts that were written against that release rely on it: let it be as it was, and put what is new beside it.
        The list of a release is never changed; a new release gets its own: see "Releases" in docs/development/TESTING.md.

        """;
}
