using System.Diagnostics;

namespace Keva.Simulator.PlantedBugs;

/// <summary>
/// A copy of the source code that contains all planted bugs. Each bug is inactive until a thread activates it, so one build is enough for
/// all bugs. The original source code contains nothing for this.
/// </summary>
internal sealed class PlantedCopy
{
    /// <summary>An additional source file for each assembly of the copy. It says which bug is active.</summary>
    internal const string Switch = $$"""
        namespace Keva;

        internal static class PlantedBug
        {
            [System.ThreadStatic]
            private static string? {{BugActivator.Field}};

            public static bool IsActive(string name) => string.Equals(name, {{BugActivator.Field}}, System.StringComparison.Ordinal);
        }
        """;

    private static readonly string[] Folders = ["src", "hocon", "simulator/Keva.Simulator"];

    // The simulated disks stand in for the product's journal and checkpoints.
    private static readonly string[] PlantableFolders = ["src/", "simulator/Keva.Simulator/Disks/"];

    private readonly string repository;
    private readonly string root;

    /// <param name="repository">The root of the repository.</param>
    public PlantedCopy(string repository)
    {
        this.repository = repository;
        root = Path.Combine(repository, "artifacts", "planted");
    }

    /// <summary>The path of the simulator in the copy.</summary>
    public string Program => Path.Combine(root, "artifacts", "bin", "Keva.Simulator", "release", "Keva.Simulator");

    /// <summary>Updates the copy and builds it.</summary>
    /// <exception cref="PlantingException">A place that a bug names does not exist, or the copy does not build.</exception>
    public void Make(IReadOnlyList<PlantedBug> bugs)
    {
        Write(SourcesWith(bugs));
        Build();
    }

    /// <summary>The files of the copy, by their paths in the repository.</summary>
    /// <exception cref="PlantingException">A place that a bug names does not exist.</exception>
    public SortedDictionary<string, string> SourcesWith(IReadOnlyList<PlantedBug> bugs)
    {
        var files = Originals();
        var plantable = files.Where(file => file.Key.EndsWith(".cs", StringComparison.Ordinal)
            && PlantableFolders.Any(folder => file.Key.StartsWith(folder, StringComparison.Ordinal)));
        foreach (var (file, text) in BugPlanter.Plant(bugs, plantable.ToDictionary(StringComparer.Ordinal)))
        {
            files[file] = text;
        }

        foreach (var project in files.Keys.Where(file => file.EndsWith(".csproj", StringComparison.Ordinal)).ToArray())
        {
            files[Path.GetDirectoryName(project) + "/PlantedBug.cs"] = Switch;
        }

        return files;
    }

    private SortedDictionary<string, string> Originals()
    {
        var files = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var all = Folders.SelectMany(folder => Directory.GetFiles(Path.Combine(repository, folder), "*", SearchOption.AllDirectories))
            .Concat(Directory.GetFiles(repository, "*.props"))
            .Concat(Directory.GetFiles(repository, "*.targets"))
            .Append(Path.Combine(repository, "deploy", "keva.service"));
        foreach (var path in all)
        {
            files[Path.GetRelativePath(repository, path).Replace('\\', '/')] = File.ReadAllText(path);
        }

        return files;
    }

    // Writes only files that have changed, so that the build compiles only these.
    private void Write(SortedDictionary<string, string> files)
    {
        foreach (var (name, text) in files)
        {
            var path = Path.Combine(root, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (!File.Exists(path) || File.ReadAllText(path) != text)
            {
                File.WriteAllText(path, text);
            }
        }

        foreach (var folder in Folders)
        {
            foreach (var path in Directory.GetFiles(Path.Combine(root, folder), "*", SearchOption.AllDirectories))
            {
                if (!files.ContainsKey(Path.GetRelativePath(root, path).Replace('\\', '/')))
                {
                    File.Delete(path);
                }
            }
        }
    }

    private void Build()
    {
        // The code of bugs need not pass the analyzers.
        string[] arguments =
        [
            "build", "simulator/Keva.Simulator/Keva.Simulator.csproj", "-c", "Release", "--nologo", "-v", "quiet",
            "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false", "-p:NoWarn=CS0162%3BCS0168%3BCS0219%3BCS8321%3BCS0164",
        ];
        using var build = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = root, RedirectStandardOutput = true, UseShellExecute = false })!;
        var output = build.StandardOutput.ReadToEnd();
        build.WaitForExit();
        if (build.ExitCode != 0)
        {
            throw new PlantingException($"the copy with the bugs does not build:\n{CompilerErrors.Explain(output, File.ReadAllText)}");
        }
    }
}
