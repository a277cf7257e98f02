using System.Collections.Immutable;
using System.ComponentModel;
using System.Diagnostics;

namespace Keva.Cli.Commands.Restarts;

/// <summary>The outcome of a short run of another program.</summary>
/// <param name="Succeeded">Whether the program has exited with 0.</param>
/// <param name="Output">The standard output.</param>
/// <param name="Complaint">Why the program has failed, in a form that fits into a sentence.</param>
internal sealed record ChildProgram(bool Succeeded, string Output, string Complaint)
{
    /// <summary>The program gets neither the standard input nor the caller's KEVA variables. Both may contain a token.</summary>
    public static async Task<ChildProgram> RunAsync(
        string program, string[] arguments, CancellationToken cancellation, IReadOnlyDictionary<string, string>? variables = null)
    {
        using var noInput = File.OpenNullHandle();
        var start = new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            StandardInputHandle = noInput,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("KEVA_", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(name);
        }

        foreach (var (name, value) in variables ?? ImmutableDictionary<string, string>.Empty)
        {
            start.Environment[name] = value;
        }

        try
        {
            var run = await Process.RunAndCaptureTextAsync(start, cancellation);
            cancellation.ThrowIfCancellationRequested();
            var exitCode = run.ExitStatus.ExitCode;
            var lines = run.StandardError.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(line => (line.StartsWith("keva: ", StringComparison.Ordinal) ? line["keva: ".Length..] : line).TrimEnd('.'))
                .DefaultIfEmpty(FormattableString.Invariant($"{Path.GetFileName(program)} has exited with {exitCode}"));
            return new ChildProgram(exitCode == 0, run.StandardOutput, string.Join("; ", lines));
        }
        catch (Win32Exception exception)
        {
            return new ChildProgram(Succeeded: false, "", $"{program}: {new Win32Exception(exception.NativeErrorCode).Message}");
        }
    }
}
