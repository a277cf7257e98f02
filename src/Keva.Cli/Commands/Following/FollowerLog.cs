using System.Diagnostics;
using System.Globalization;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Following;

/// <summary>Prints what a follower does. A lasting problem appears once. Any thread may use this class.</summary>
internal sealed class FollowerLog : IDisposable
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly bool needsTime = !Systemd.IsLoggingToJournal;
    private readonly ProgressLine line = new();
    private readonly Stopwatch sinceProgress = Stopwatch.StartNew();
    private readonly Dictionary<string, string> problems = new(StringComparer.Ordinal);

    private string Time => needsTime ? DateTime.UtcNow.ToString("yyyy-MM-dd'T'HH:mm:ss'Z '", CultureInfo.InvariantCulture) : "";

    public void Say(string text)
    {
        lock (gate)
        {
            line.Clear();
            Terminal.Line(Time + Terminal.OneLine(text));
        }
    }

    /// <param name="subject">What may fail, such as an address.</param>
    /// <param name="problem">Null if the subject has just worked.</param>
    public void Note(string subject, string? problem)
    {
        lock (gate)
        {
            if (problem is null)
            {
                var hadProblem = problems.Remove(subject);
                if (hadProblem)
                {
                    Say($"{subject} works again");
                }
            }
            else if (problems.GetValueOrDefault(subject) != problem)
            {
                line.Clear();
                problems[subject] = problem;
                Terminal.Error(Time + Terminal.OneLine($"{subject}: {problem}"));
            }
        }
    }

    /// <summary>A terminal always shows the state. A log gets a line now and then, while a backup is on its way.</summary>
    public void Show(string state, string? progress)
    {
        lock (gate)
        {
            line.Print(() => progress ?? state);
            if (progress is null || !Console.IsErrorRedirected)
            {
                sinceProgress.Restart();
            }
            else if (sinceProgress.Elapsed >= ProgressInterval)
            {
                sinceProgress.Restart();
                Say(progress);
            }
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            line.Dispose();
        }
    }
}
