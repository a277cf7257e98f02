using System.Globalization;
using System.Runtime.Versioning;
using Keva.Benchmarks.Servers;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A cgroup with a limit on memory, as a container has. Dispose of it after its processes have ended.</summary>
[SupportedOSPlatform("linux")]
internal sealed class MemoryCgroup : IDisposable
{
    private readonly TemporaryDirectory files = new();
    private readonly CgroupParent parent = CgroupParent.OfThisProcess("memory");
    private readonly string directory;

    public MemoryCgroup(long bytes)
    {
        directory = Directory.CreateDirectory(Path.Combine(parent.Directory, $"keva-test-{Guid.NewGuid():n}")).FullName;
        File.WriteAllText(FileOf("memory.limit_in_bytes", "memory.max"), bytes.ToString(CultureInfo.InvariantCulture));
        File.WriteAllText(Program, $"#!/bin/sh\necho $$ > '{directory}/cgroup.procs' && exec '{KevaProcess.ProgramPath}' \"$@\"\n");
        File.SetUnixFileMode(Program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    /// <summary>Runs the program under test in this cgroup.</summary>
    public string Program => files.Sub("keva");

    /// <summary>Whether the kernel has ever killed a process for lack of memory.</summary>
    public bool HasKilled => !File.ReadLines(FileOf("memory.oom_control", "memory.events")).Contains("oom_kill 0", StringComparer.Ordinal);

    public void Dispose()
    {
        Directory.Delete(directory);
        files.Dispose();
    }

    private string FileOf(string inVersion1, string inVersion2) => Path.Combine(directory, parent.IsVersion2 ? inVersion2 : inVersion1);
}
