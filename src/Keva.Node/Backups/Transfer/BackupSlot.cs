namespace Keva.Node.Backups.Transfer;

/// <summary>Lets a node make one backup at a time, to limit its load. A scheduled backup gives way to a requested backup.</summary>
internal sealed class BackupSlot
{
    private readonly Lock gate = new();
    private bool isRequested;
    private CancellationTokenSource? scheduled;

    /// <summary>Returns false during another requested backup. Never waits for a scheduled backup, whose directory may hang.</summary>
    public bool TryBeginRequested()
    {
        lock (gate)
        {
            if (isRequested)
            {
                return false;
            }

            isRequested = true;
            _ = scheduled?.CancelAsync();
            return true;
        }
    }

    public void EndRequested()
    {
        lock (gate)
        {
            isRequested = false;
        }
    }

    /// <summary>Returns false during a requested backup.</summary>
    /// <param name="giveWay">Is cancelled if a requested backup begins before <see cref="EndScheduled"/>.</param>
    public bool TryBeginScheduled(CancellationTokenSource giveWay)
    {
        lock (gate)
        {
            scheduled = isRequested ? null : giveWay;
            return !isRequested;
        }
    }

    public void EndScheduled()
    {
        lock (gate)
        {
            scheduled = null;
        }
    }
}
