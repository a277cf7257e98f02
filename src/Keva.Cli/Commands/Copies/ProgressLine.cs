using System.Diagnostics;
using System.Globalization;

namespace Keva.Cli.Commands.Copies;

/// <summary>
/// Shows the progress of a long operation on one line. The line appears only on a terminal, on the standard error, and disappears at the
/// end.
/// </summary>
/// <param name="isAlone">Whether the command prints nothing else to the terminal during the operation.</param>
internal sealed class ProgressLine(bool isAlone = true) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly bool isShown = isAlone && !Console.IsErrorRedirected;
    private readonly Stopwatch since = Stopwatch.StartNew();
    private TimeSpan next = Pause;
    private int length;

    /// <summary>Formats a size in human-readable units.</summary>
    public static string SizeOf(long bytes) => bytes switch
    {
        < 1 << 10 => string.Create(CultureInfo.InvariantCulture, $"{bytes} B"),
        < 1 << 20 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024.0:0.0} KiB"),
        < 1 << 30 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:0.0} MiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1073741824.0:0.0} GiB"),
    };

    /// <summary>Updates the line, at most five times a second.</summary>
    public void Show(Func<string> text)
    {
        if (isShown && since.Elapsed >= next)
        {
            next = since.Elapsed + Pause;
            var line = text();
            Console.Error.Write("\r" + line.PadRight(length));
            length = line.Length;
        }
    }

    public void Dispose() => Clear();

    /// <summary>Makes room for other output. The next call of <see cref="Show"/> shows the line again.</summary>
    public void Clear()
    {
        if (length > 0)
        {
            Console.Error.Write("\r" + new string(' ', length) + "\r");
            length = 0;
        }
    }
}
