using System.Diagnostics;
using System.Globalization;

namespace Keva.Simulator.PlantedBugs;

/// <summary>The result of testing one bug.</summary>
/// <param name="Rule">The rule that has caught the bug; null if none has.</param>
/// <param name="Seed">The seed that has caught the bug.</param>
/// <param name="Time">The simulated time of that seed until then.</param>
/// <param name="Seeds">How many seeds were run.</param>
internal sealed record BugResult(PlantedBug Bug, string? Rule, int Seed, TimeSpan Time, int Seeds);

/// <summary>
/// Tests the simulator itself: plants each bug, and runs seeds until a rule catches it. If nothing catches a bug, the simulator has a gap.
/// </summary>
internal sealed class PlantedRuns(PlantedCopy copy, Func<PlantedBug, int?> firstSeedOf, int seeds, Action<BugResult> onCaught)
{
    /// <summary>The number of seeds to run before a bug counts as not caught. No bug has ever needed half as many.</summary>
    public const int ManySeeds = 3000;

    // In processor time. Most seeds take half a second, and a few take ten seconds.
    private static readonly TimeSpan LimitForOneSeed = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, BugResult> results = new(StringComparer.Ordinal);

    /// <param name="isWanted">Chooses the bugs to test.</param>
    /// <param name="firstSeedOf">The seed with which the search for a bug begins; null for the lowest seed.</param>
    /// <param name="seeds">How many seeds to run until a bug counts as not caught.</param>
    /// <param name="threads">The number of bugs that are tested at the same time.</param>
    /// <param name="onCaught">Called for each result. The calls do not overlap.</param>
    /// <exception cref="PlantingException">A bug can no longer be inserted, or the copy does not build.</exception>
    public static IReadOnlyList<BugResult> Run(
        Func<PlantedBug, bool> isWanted, Func<PlantedBug, int?> firstSeedOf, int seeds, int threads, Action<BugResult> onCaught)
    {
        var repository = FindRepository();
        var all = ReadAll();
        var bugs = all.Where(isWanted).ToArray();
        if (bugs.Length == 0)
        {
            throw new PlantingException("no planted bug matches these options");
        }

        var copy = new PlantedCopy(repository);
        copy.Make(all);
        var runs = new PlantedRuns(copy, firstSeedOf, seeds, onCaught);
        var groups = bugs.GroupBy(bug => string.Concat(bug.SeedOptions), StringComparer.Ordinal);
        return [.. groups.SelectMany(alike => runs.Catch([.. alike], threads))];
    }

    public static IReadOnlyList<PlantedBug> ReadAll() => BugFileReader.ReadAll(FolderOfBugs(FindRepository()));

    /// <summary>Plants all bugs into the sources in memory, and builds nothing. Returns the bugs.</summary>
    /// <exception cref="PlantingException">A bug can no longer be inserted.</exception>
    public static IReadOnlyList<PlantedBug> CheckSites()
    {
        var repository = FindRepository();
        var all = ReadAll();
        _ = new PlantedCopy(repository).SourcesWith(all);
        return all;
    }

    /// <summary>Replaces the noted seed in the bug's file. A bug without a noted seed gets none.</summary>
    public static void Note(PlantedBug bug, int seed)
    {
        if (bug.Seed is null || bug.Seed == seed)
        {
            return;
        }

        var path = Path.Combine(FolderOfBugs(FindRepository()), bug.Name + ".bug");
        var lines = File.ReadAllLines(path)
            .Select(line => line.StartsWith("seed:", StringComparison.Ordinal) ? $"seed: {Text(seed)}" : line);
        File.WriteAllText(path, string.Join('\n', lines) + "\n");
    }

    private BugResult[] Catch(IReadOnlyList<PlantedBug> bugs, int threads)
    {
        var open = bugs;
        while (open.Count > 0)
        {
            var suspects = RunTogether(open, threads);
            foreach (var bug in suspects.Where(bug => RunTogether([bug], threads: 1).Count > 0))
            {
                Add(new BugResult(bug, null, 0, TimeSpan.Zero, 0));
            }

            open = [.. open.Where(bug => !results.ContainsKey(bug.Name))];
            if (suspects.Count == 0 && open.Count > 0)
            {
                throw new PlantingException($"the copy with the bugs ended before it had tested {open[0].Name}");
            }
        }

        return [.. bugs.Select(bug => results[bug.Name])];
    }

    /// <summary>
    /// Tests all bugs in one process. A bug may end the process or run for ever. Then some results are missing, and the method returns the
    /// bugs that were being tested at that moment. The caller must test each of these alone.
    /// </summary>
    private List<PlantedBug> RunTogether(IReadOnlyList<PlantedBug> bugs, int threads)
    {
        var tried = bugs.ToDictionary(bug => bug.Name, _ => 0, StringComparer.Ordinal);
        var byName = bugs.ToDictionary(bug => bug.Name, StringComparer.Ordinal);
        var inFlight = new HashSet<string>(StringComparer.Ordinal);
        string[] arguments =
        [
            "--threads", Text(threads), "--seeds", Text(seeds), .. bugs[0].SeedOptions,
            "--awake", .. bugs.Select(bug => firstSeedOf(bug) is { } seed ? $"{bug.Name}:{Text(seed)}" : bug.Name),
        ];
        using var process = Process.Start(
            new ProcessStartInfo(copy.Program, arguments) { RedirectStandardOutput = true, UseShellExecute = false })!;
        using var watchdog = new Watchdog(process, LimitForOneSeed);
        while (process.StandardOutput.ReadLine() is { } line)
        {
            watchdog.Progress();
            if (BugActivator.TryReadBeginLine(line, out var begun))
            {
                inFlight.Add(begun);
            }
            else if (BugActivator.TryRead(line, out var name, out var seed, out var time, out var rule)
                && byName.TryGetValue(name, out var bug))
            {
                inFlight.Remove(name);
                tried[name]++;
                if (rule is not null || tried[name] == seeds)
                {
                    Add(new BugResult(bug, rule, seed, time, tried[name]));
                }
            }
        }

        process.WaitForExit();
        return [.. inFlight.Select(name => byName[name])];
    }

    private void Add(BugResult result)
    {
        results[result.Bug.Name] = result;
        onCaught(result);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string FolderOfBugs(string repository) => Path.Combine(repository, "simulator", "Keva.Simulator", "Planted");

    private static string FindRepository()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (directory is not null && !File.Exists(Path.Combine(directory.FullName, "Keva.sln")))
        {
            directory = directory.Parent;
        }

        return directory?.FullName ?? throw new PlantingException("the sources were not found: run this from the repository");
    }
}
