using Keva.Cli.Commands.Shell;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class LineEditorTests
{
    private readonly LineEditor editor = new(["first", "second"]);

    [Fact]
    public void Typed_characters_are_inserted_at_the_cursor()
    {
        Type("kv set");
        Press(ConsoleKey.LeftArrow, ConsoleKey.LeftArrow, ConsoleKey.LeftArrow);
        Type("re");
        Assert.Equal(("kv reset", 5), (editor.Line.Text, editor.Line.Cursor));
        Press(ConsoleKey.Home);
        Type("x");
        Press(ConsoleKey.End);
        Type("y");
        Assert.Equal("xkv resety", editor.Line.Text);
    }

    [Fact]
    public void Readline_shortcuts_move_the_cursor_and_delete_text()
    {
        Type("one two three");
        PressWithControl(ConsoleKey.W);
        Assert.Equal("one two ", editor.Line.Text);
        PressWithControl(ConsoleKey.LeftArrow, ConsoleKey.K);
        Assert.Equal("one ", editor.Line.Text);
        PressWithControl(ConsoleKey.A, ConsoleKey.RightArrow, ConsoleKey.U);
        Assert.Equal(" ", editor.Line.Text);
        Press(ConsoleKey.Backspace);
        Assert.Equal(" ", editor.Line.Text);
        PressWithControl(ConsoleKey.E, ConsoleKey.H, ConsoleKey.B, ConsoleKey.F);
        Assert.Equal("", editor.Line.Text);
    }

    [Fact]
    public void The_editor_treats_a_surrogate_pair_as_one_character()
    {
        Type("a");
        editor.Line.Insert("😀");
        Press(ConsoleKey.LeftArrow);
        Assert.Equal(1, editor.Line.Cursor);
        Press(ConsoleKey.Delete);
        Assert.Equal("a", editor.Line.Text);
        editor.Line.Insert("😀");
        Press(ConsoleKey.Backspace);
        Assert.Equal("a", editor.Line.Text);
    }

    [Fact]
    public void Arrow_keys_browse_the_history_and_keep_the_typed_line()
    {
        Type("new");
        Press(ConsoleKey.UpArrow);
        Assert.Equal("second", editor.Line.Text);
        Press(ConsoleKey.UpArrow, ConsoleKey.UpArrow);
        Assert.Equal("first", editor.Line.Text);
        Press(ConsoleKey.DownArrow, ConsoleKey.DownArrow, ConsoleKey.DownArrow);
        Assert.Equal("new", editor.Line.Text);
    }

    [Fact]
    public void Control_keys_trigger_actions_and_insert_no_text()
    {
        Assert.Equal(KeyOutcome.Ended, PressWithControl(ConsoleKey.D));
        Type("a");
        Assert.Equal(KeyOutcome.Edited, PressWithControl(ConsoleKey.D));
        Assert.Equal(KeyOutcome.Abandoned, PressWithControl(ConsoleKey.C));
        Assert.Equal(KeyOutcome.Clearing, PressWithControl(ConsoleKey.L));
        Assert.Equal(KeyOutcome.Completing, Press(ConsoleKey.Tab));
        Assert.Equal(KeyOutcome.Entered, Press(ConsoleKey.Enter));
        Assert.Equal(KeyOutcome.Edited, Press(ConsoleKey.F1));
        Assert.Equal("a", editor.Line.Text);
    }

    private void Type(string text)
    {
        foreach (var letter in text)
        {
            Assert.Equal(
                KeyOutcome.Edited, editor.Press(new ConsoleKeyInfo(letter, ConsoleKey.None, shift: false, alt: false, control: false)));
        }
    }

    private KeyOutcome Press(params ConsoleKey[] keys) =>
        keys.Select(key => editor.Press(new ConsoleKeyInfo('\0', key, shift: false, alt: false, control: false))).ToArray()[^1];

    private KeyOutcome PressWithControl(params ConsoleKey[] keys) =>
        keys.Select(key => editor.Press(new ConsoleKeyInfo('\0', key, shift: false, alt: false, control: true))).ToArray()[^1];
}
