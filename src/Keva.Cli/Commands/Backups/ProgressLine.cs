using System.Diagnostics;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// Shows the progress of a long operation on one line. The line appears only on a terminal, on the standard error, and disappears at the
/// end.
/// </summary>
/// <param name="isAlone">Whether the command prints nothing else to the terminal during the operation.</param>
internal sealed class ProgressLine(bool isAlone = true) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly bool isShown = isAlone && !Console.IsErrorRedirected;
    private readonly Stopwatch since = Stopwatch.StartNew();
    private TimeSpan next = Interval;
    private int length;

    /// <summary>Updates the line, at most five times a second.</summary>
    public void Print(Func<string> text)
    {
        if (isShown && since.Elapsed >= next)
        {
            next = since.Elapsed + Interval;
            var line = text();
            Console.Error.Write("\r" + line.PadRight(length));
            length = line.Length;
        }
    }

    public void Dispose() => Clear();

    /// <summary>Makes room for other output. The next call of <see cref="Print"/> shows the line again.</summary>
    public void Clear()
    {
        if (length > 0)
        {
            Console.Error.Write("\r" + new string(' ', length) + "\r");
            length = 0;
        }
    }
}
