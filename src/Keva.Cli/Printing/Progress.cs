using Spectre.Console;

namespace Keva.Cli.Printing;

/// <summary>
/// Shows a progress indicator on the terminal while a slow action runs. Uses the standard error, so that the standard output contains only
/// results.
/// </summary>
internal static class Progress
{
    public static async Task<T> ShowAsync<T>(string what, Func<Task<T>> work)
    {
        if (Console.IsErrorRedirected || Console.IsOutputRedirected)
        {
            return await work();
        }

        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error) });
        return await console.Status().Spinner(Spinner.Known.Line).StartAsync(Markup.Escape(what) + "…", _ => Task.Run(work));
    }

    public static Task ShowAsync(string what, Func<Task> work) => ShowAsync(what, async () =>
    {
        await work();
        return true;
    });
}
