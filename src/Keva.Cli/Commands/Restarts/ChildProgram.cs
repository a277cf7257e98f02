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
        var start = new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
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
            using var process = Process.Start(start)!;
            process.StandardInput.Close();
            var texts = await Task.WhenAll(
                process.StandardOutput.ReadToEndAsync(cancellation), process.StandardError.ReadToEndAsync(cancellation));
            await process.WaitForExitAsync(cancellation);
            var lines = texts[1].Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(line => (line.StartsWith("keva: ", StringComparison.Ordinal) ? line["keva: ".Length..] : line).TrimEnd('.'))
                .DefaultIfEmpty(FormattableString.Invariant($"{Path.GetFileName(program)} has exited with {process.ExitCode}"));
            return new ChildProgram(process.ExitCode == 0, texts[0], string.Join("; ", lines));
        }
        catch (Win32Exception exception)
        {
            return new ChildProgram(Succeeded: false, "", $"{program}: {new Win32Exception(exception.NativeErrorCode).Message}");
        }
    }
}
