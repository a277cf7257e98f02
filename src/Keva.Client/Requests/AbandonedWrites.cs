using System.Diagnostics;
using Keva.Client.Routing;

namespace Keva.Client.Requests;

/// <summary>
/// Lets the cluster drop the idempotency records of writes that were given up during their only attempt: cancelled, or timed out. The
/// client never repeats such a write. The report waits until the write has ended, and goes in a request that no caller can cancel.
/// </summary>
internal sealed class AbandonedWrites
{
    /// <summary>By default, a node answers every write within this time. A record waits for one to two such intervals.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();

    // By idempotency key.
    private Dictionary<string, Place> young = new(StringComparer.Ordinal);
    private Dictionary<string, Place> old = new(StringComparer.Ordinal);
    private bool isReporting;

    /// <param name="records">The idempotency keys of the call, and of the report that it may have lost.</param>
    public void Add(Call call, KeyGroup? group, List<string> records, Requester requester)
    {
        if (records.Count == 0 || call.Request.Key is not { } key)
        {
            return;
        }

        lock (gate)
        {
            records.ForEach(record => young[record] = new Place(group, key));
            if (isReporting)
            {
                return;
            }

            isReporting = true;
        }

        _ = ReportAsync(requester.Background);
    }

    /// <summary>The record must stay, because it may be all that keeps the write from happening later.</summary>
    public void Keep(IdempotencyToken record)
    {
        lock (gate)
        {
            young.Remove(record.Key);
            old.Remove(record.Key);
        }
    }

    private static async Task SendAsync(Dictionary<string, Place> records, Requester requester)
    {
        // Only a node that has sent a write to a space looks for its record there. So a report takes the way of its writes.
        foreach (var ofGroup in records.GroupBy(static record => record.Value.Group))
        {
            try
            {
                foreach (var some in ofGroup.Chunk(IdempotencyKeySource.MaxReported))
                {
                    var answered = string.Join(',', some.Select(static record => record.Key));
                    await requester.ReportAnsweredAsync(answered, some[^1].Value.Key).ConfigureAwait(false);
                }
            }
            catch (KevaException)
            {
                // The group does not serve. The records expire by themselves.
            }
        }
    }

    private async Task ReportAsync(Requester requester)
    {
        Activity.Current = null;
        try
        {
            while (TryAge())
            {
                await Task.Delay(Interval, requester.Clock, requester.Ended).ConfigureAwait(false);
                await SendAsync(TakeOld(), requester).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The client was disposed of. The records expire by themselves.
        }
    }

    /// <summary>Returns false if no record waits. The reporting ends then.</summary>
    private bool TryAge()
    {
        lock (gate)
        {
            old = young;
            young = new(StringComparer.Ordinal);
            isReporting = old.Count > 0;
            return isReporting;
        }
    }

    private Dictionary<string, Place> TakeOld()
    {
        lock (gate)
        {
            var taken = old;
            old = new(StringComparer.Ordinal);
            return taken;
        }
    }

    /// <param name="Key">A key of the group that the client may read.</param>
    private readonly record struct Place(KeyGroup? Group, string Key);
}
