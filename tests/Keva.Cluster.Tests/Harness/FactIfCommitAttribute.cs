using System.Diagnostics;
using System.Runtime.CompilerServices;
using Keva.Tests;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A test that builds an older commit. It is reported as skipped if the repository lacks that commit.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactIfCommitAttribute : FactAttribute
{
    public FactIfCommitAttribute(string commit, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        try
        {
            using var git = Process.Start(
                new ProcessStartInfo("git", ["-C", Repository.Root, "cat-file", "-e", commit + "^{commit}"])
                {
                    RedirectStandardError = true,
                    UseShellExecute = false,
                })!;
            git.WaitForExit();
            Skip = git.ExitCode == 0 ? null : $"needs commit {commit}, which this repository does not have";
        }
        catch (System.ComponentModel.Win32Exception)
        {
            Skip = "needs git";
        }
    }
}
