using Spectre.Console;
using Spectre.Console.Rendering;

namespace Keva.Cli.Printing;

/// <summary>A view on the terminal that replaces itself until the user presses q or Ctrl-C. Its last picture then stays.</summary>
internal sealed class LiveView
{
    private static readonly TimeSpan KeyInterval = TimeSpan.FromMilliseconds(50);

    private readonly LiveDisplayContext display;
    private IRenderable picture = Text.Empty;

    private LiveView(LiveDisplayContext display) => this.display = display;

    /// <param name="refresh">Shows new pictures until its token is cancelled.</param>
    /// <param name="cancellation">Ends the view.</param>
    public static async Task RunAsync(Func<LiveView, CancellationToken, Task> refresh, CancellationToken cancellation)
    {
        // If a signal ended the process, the cursor would stay hidden.
        using var signals = new StopSignals(cancellation);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(signals.Token);
        var listening = EndOnKeyAsync(end);
        try
        {
            await StyledOutput.Target.Live(Text.Empty).Cropping(VerticalOverflowCropping.Bottom)
                .StartAsync(display => new LiveView(display).RefreshAsync(refresh, end.Token));
        }
        finally
        {
            // In keva shell, the next key belongs to the prompt.
            await end.CancelAsync();
            await listening;
        }
    }

    public void Show(IRenderable content)
    {
        picture = content;
        var hint = Console.IsInputRedirected ? "Press Ctrl-C to leave." : "Press q to leave.";
        display.UpdateTarget(new Rows(new Text(hint, TerminalTable.Dim), content));
    }

    private static async Task EndOnKeyAsync(CancellationTokenSource end)
    {
        if (Console.IsInputRedirected)
        {
            return;
        }

        while (!end.IsCancellationRequested)
        {
            if (StandardStreams.IsBackgroundJob() || !Console.KeyAvailable)
            {
                await Task.Delay(KeyInterval, TimeProvider.System, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            var key = Console.ReadKey(intercept: true);
            if (key.KeyChar is 'q' or 'Q')
            {
                await end.CancelAsync();
            }
        }
    }

    private async Task RefreshAsync(Func<LiveView, CancellationToken, Task> refresh, CancellationToken end)
    {
        try
        {
            await refresh(this, end);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The user has left the view.
        }

        display.UpdateTarget(picture);
    }
}
