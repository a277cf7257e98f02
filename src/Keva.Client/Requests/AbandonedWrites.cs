using System.Diagnostics;

namespace Keva.Client.Requests;

/// <summary>
/// Lets the cluster drop the idempotency records of writes that were cancelled during their only attempt. The client never repeats such a
/// write. The report waits until the write has ended, and goes in a request of its own, which no caller can cancel.
/// </summary>
internal sealed class AbandonedWrites
{
    /// <summary>By default, a node answers every write within this time. A key waits for one to two such intervals.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private List<string> young = [];
    private volatile string lastKey = "";
    private bool isReporting;

    /// <summary>The caller has cancelled an attempt of this call.</summary>
    public void Add(Call call, Requester requester)
    {
        if (call.Request is not { NeedsIdempotencyKey: true, Key: { } key })
        {
            return;
        }

        lock (gate)
        {
            young.AddRange(call.OnCancelled());
            lastKey = key;
            if (isReporting)
            {
                return;
            }

            isReporting = true;
        }

        _ = ReportAsync(requester.Background);
    }

    private async Task ReportAsync(Requester requester)
    {
        Activity.Current = null;
        try
        {
            while (TakeYoung() is { } keys)
            {
                await Task.Delay(Interval, requester.Clock, requester.Ended).ConfigureAwait(false);
                await SendAsync(keys, requester).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The client was disposed of. The records expire by themselves.
        }
    }

    private async Task SendAsync(List<string> keys, Requester requester)
    {
        try
        {
            foreach (var some in keys.Chunk(IdempotencyKeySource.MaxReported))
            {
                await requester.ReportAnsweredAsync(string.Join(',', some), lastKey).ConfigureAwait(false);
            }
        }
        catch (KevaException)
        {
            // The cluster does not serve. The records expire by themselves.
        }
    }

    /// <summary>Returns null if no key waits. The reporting ends then.</summary>
    private List<string>? TakeYoung()
    {
        lock (gate)
        {
            var taken = young;
            young = [];
            isReporting = taken.Count > 0;
            return isReporting ? taken : null;
        }
    }
}
