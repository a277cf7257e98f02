namespace Keva.Benchmarks.Servers;

/// <summary>A <c>keva</c> program, and the name of its clusters in reports.</summary>
internal sealed record KevaBuild(string SystemName, string Program)
{
    public const string Name = "keva";
    public const string OrdinaryName = "ordinary";

    /// <summary>
    /// The program to measure. <c>scripts/bench</c> sets the environment variable to the native program, unless the user has set it.
    /// Without the variable, this is the program that was built together with the benchmark.
    /// </summary>
    public static readonly KevaBuild Current = new(Name, ProgramIn("KEVA_PROGRAM") ?? Path.Combine(AppContext.BaseDirectory, Name));

    /// <summary>Today's program, with <c>backup.changes</c> on every node.</summary>
    public static readonly KevaBuild WithChanges = Current with { SystemName = "changes" };

    /// <summary>Like <see cref="WithChanges"/>, and <c>keva backup follow</c> copies the files on the same machine.</summary>
    public static readonly KevaBuild WithFollower = Current with { SystemName = "follower" };

    /// <summary>Today's program, with a rule for the versions of a prefix that the load does not write.</summary>
    public static readonly KevaBuild WithVersions = Current with { SystemName = "versions" };

    /// <summary>The hash of an older build's commit; null for today's sources.</summary>
    public string? Commit { get; init; }

    /// <summary>The options with which new nodes found their cluster without listening for a former one.</summary>
    public string[] FoundingOptions => Commit is null ? ["--new-cluster"] : [];

    /// <summary>Whether the program lacks the assembly that an ordinary build has beside it.</summary>
    public bool IsNative =>
        File.Exists(Program) && !File.Exists((File.ResolveLinkTarget(Program, returnFinalTarget: true)?.FullName ?? Program) + ".dll");

    /// <summary>Returns the ordinary build of today's sources, which <c>scripts/bench</c> names in an environment variable.</summary>
    /// <exception cref="BenchmarkException">The variable names no file.</exception>
    public static KevaBuild FindOrdinary()
    {
        const string Variable = "KEVA_ORDINARY_PROGRAM";
        var program = ProgramIn(Variable);
        if (!File.Exists(program))
        {
            throw new BenchmarkException($"--against {OrdinaryName} needs {Variable} to name the program that scripts/publish has made");
        }

        return new KevaBuild(OrdinaryName, program);
    }

    // The nodes start in other directories, where a relative path would lead nowhere.
    private static string? ProgramIn(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } path ? Path.GetFullPath(path) : null;
}
