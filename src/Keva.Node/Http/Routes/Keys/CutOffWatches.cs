namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// Ends the watches of a node that gets no changes, so that their clients resume at another node. A client cannot tell such a node from
/// keys that do not change.
/// </summary>
internal sealed class CutOffWatches(Func<bool> isCutOff, TimeProvider clock)
{
    // An ordinary election is over before this many checks in a row have failed.
    private const int MaxFailedChecks = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly HashSet<CancellationTokenSource> watches = [];
    private bool isChecking;

    public void Add(CancellationTokenSource watch)
    {
        lock (gate)
        {
            watches.Add(watch);
            if (!isChecking)
            {
                isChecking = true;
                _ = CheckAsync();
            }
        }
    }

    public void Remove(CancellationTokenSource watch)
    {
        lock (gate)
        {
            watches.Remove(watch);
        }
    }

    private async Task CheckAsync()
    {
        var failed = 0;
        while (true)
        {
            await Task.Delay(Interval, clock, CancellationToken.None);
            failed = isCutOff() ? failed + 1 : 0;
            lock (gate)
            {
                if (failed == MaxFailedChecks || watches.Count == 0)
                {
                    foreach (var watch in watches)
                    {
                        _ = watch.CancelAsync();
                    }

                    isChecking = false;
                    return;
                }
            }
        }
    }
}
