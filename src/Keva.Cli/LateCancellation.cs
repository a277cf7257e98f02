namespace Keva.Cli;

/// <summary>
/// Lets signal handlers cancel a command that may have ended already. .NET collects the handlers of a signal before it calls the first one.
/// So .NET can still call a handler after the command has unregistered it. An exception in that handler would abort the process.
/// </summary>
internal static class LateCancellation
{
    public static void CancelUnlessDisposed(this CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The command has ended, so there is nothing left to cancel.
        }
    }
}
