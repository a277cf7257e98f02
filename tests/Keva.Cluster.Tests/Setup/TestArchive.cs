using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Setup;

/// <summary>Writes archives with the layout of scripts/release.</summary>
internal static class TestArchive
{
    private const string FollowerUnit = "keva-backup-follow.service";

    public static string TodaysUnit => File.ReadAllText(Repository.PathOf("deploy", "keva.service"));

    public static async Task<string> UnitOfAsync(string commit) =>
        (await KevaProcess.RunAsync(["show", $"{commit}:deploy/keva.service"], directory: Repository.Root, program: "git")).Output;

    /// <summary>Packs the program under test. If that is an ordinary build, which has many files, a script starts it.</summary>
    public static string Write(string directory, string release)
    {
        var launcher = $"""
            #!/bin/sh
            [ ! -x {TestServers.BuildDirectory}/keva ] || exec {TestServers.BuildDirectory}/keva "$@"
            exec '{KevaProcess.ProgramPath}' "$@"
            """;
        return File.Exists(KevaProcess.ProgramPath + ".dll")
            ? WriteScript(directory, release, launcher, TodaysUnit)
            : WriteProgram(directory, release, KevaProcess.ProgramPath, TodaysUnit);
    }

    /// <summary>Packs a native or a self-contained program.</summary>
    public static string WriteProgram(string directory, string release, string program, string unit)
    {
        using var content = File.OpenRead(program);
        var library = Path.Combine(Path.GetDirectoryName(program)!, "libe_sqlite3.so");
        return Write(directory, release, content, unit, File.Exists(library) ? [library] : []);
    }

    public static string WriteScript(string directory, string release, string script, string unit) =>
        Write(directory, release, StreamOf(script), unit, []);

    private static string Write(string directory, string release, Stream program, string unit, string[] libraries)
    {
        var path = Path.Combine(directory, release + ".tar.gz");
        using var file = File.Create(path);
        using var packed = new GZipStream(file, CompressionLevel.NoCompression);
        using var archive = new TarWriter(packed, TarEntryFormat.Ustar);
        var entry = new UstarTarEntry(TarEntryType.RegularFile, $"{release}/keva") { DataStream = program };
        entry.Mode |= UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        archive.WriteEntry(entry);
        archive.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, $"{release}/keva.service") { DataStream = StreamOf(unit) });
        foreach (var other in libraries.Append(Repository.PathOf("LICENSE")).Append(Repository.PathOf("deploy", FollowerUnit)))
        {
            archive.WriteEntry(other, $"{release}/{Path.GetFileName(other)}");
        }

        return path;
    }

    private static MemoryStream StreamOf(string text) => new(Encoding.UTF8.GetBytes(text));
}
