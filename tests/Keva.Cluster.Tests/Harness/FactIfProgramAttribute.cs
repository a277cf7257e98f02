using System.Runtime.CompilerServices;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A test that needs a system program. It is reported as skipped if the program is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactIfProgramAttribute : FactAttribute
{
    public FactIfProgramAttribute(string program, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (!IsInstalled(program))
        {
            Skip = $"needs the program {program}, which is not on the PATH";
        }
    }

    public static bool IsInstalled(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(directory => File.Exists(Path.Combine(directory, program)));
}
