namespace Keva.Cli.Commands.Shell;

/// <summary>What the prompt must do after a key was pressed.</summary>
internal enum KeyOutcome
{
    /// <summary>The user is still editing the line.</summary>
    Edited,

    /// <summary>Run the line.</summary>
    Entered,

    /// <summary>Discard the line without running it.</summary>
    Abandoned,

    /// <summary>End the shell.</summary>
    Ended,

    /// <summary>Complete the word at the cursor.</summary>
    Completing,
    Clearing,
}

/// <summary>Applies keystrokes to a line, with the key bindings of a POSIX shell. The arrow keys go through the earlier lines.</summary>
/// <param name="history">The earlier lines, the oldest first.</param>
internal sealed class LineEditor(IReadOnlyList<string> history)
{
    private int historyIndex = history.Count;
    private string draft = "";

    public LineBuffer Line { get; } = new();

    public KeyOutcome Press(ConsoleKeyInfo key)
    {
        if (key.Modifiers.HasFlag(ConsoleModifiers.Control))
        {
            return PressWithControl(key.Key);
        }

        switch (key.Key)
        {
            case ConsoleKey.Enter: return KeyOutcome.Entered;
            case ConsoleKey.Tab: return KeyOutcome.Completing;
            case ConsoleKey.Backspace: Line.Backspace(); break;
            case ConsoleKey.Delete: Line.Delete(); break;
            case ConsoleKey.LeftArrow: Line.Left(); break;
            case ConsoleKey.RightArrow: Line.Right(); break;
            case ConsoleKey.Home: Line.Home(); break;
            case ConsoleKey.End: Line.End(); break;
            case ConsoleKey.UpArrow: GoTo(historyIndex - 1); break;
            case ConsoleKey.DownArrow: GoTo(historyIndex + 1); break;
            case ConsoleKey.Escape: Line.Set(""); break;
            default:
                if (!char.IsControl(key.KeyChar))
                {
                    Line.Insert(key.KeyChar.ToString());
                }

                break;
        }

        return KeyOutcome.Edited;
    }

    private KeyOutcome PressWithControl(ConsoleKey key)
    {
        switch (key)
        {
            case ConsoleKey.C: return KeyOutcome.Abandoned;
            case ConsoleKey.D when Line.Text.Length == 0: return KeyOutcome.Ended;
            case ConsoleKey.D: Line.Delete(); break;
            case ConsoleKey.J or ConsoleKey.M or ConsoleKey.Enter: return KeyOutcome.Entered;
            case ConsoleKey.I: return KeyOutcome.Completing;
            case ConsoleKey.L: return KeyOutcome.Clearing;
            case ConsoleKey.A: Line.Home(); break;
            case ConsoleKey.E: Line.End(); break;
            case ConsoleKey.B: Line.Left(); break;
            case ConsoleKey.F: Line.Right(); break;
            case ConsoleKey.H or ConsoleKey.Backspace: Line.Backspace(); break;
            case ConsoleKey.K: Line.KillToEnd(); break;
            case ConsoleKey.U: Line.KillToStart(); break;
            case ConsoleKey.W: Line.KillWord(); break;
            case ConsoleKey.P: GoTo(historyIndex - 1); break;
            case ConsoleKey.N: GoTo(historyIndex + 1); break;
            case ConsoleKey.LeftArrow: Line.WordLeft(); break;
            case ConsoleKey.RightArrow: Line.WordRight(); break;
        }

        return KeyOutcome.Edited;
    }

    private void GoTo(int wanted)
    {
        if (wanted < 0 || wanted > history.Count)
        {
            return;
        }

        // Keep the unfinished line while the user looks at earlier ones.
        draft = historyIndex == history.Count ? Line.Text : draft;
        historyIndex = wanted;
        Line.Set(historyIndex == history.Count ? draft : history[historyIndex]);
    }
}
