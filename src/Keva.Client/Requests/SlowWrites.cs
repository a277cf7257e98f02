namespace Keva.Client.Requests;

/// <summary>Remembers whether writes have lately needed most of their first attempt's time. Any thread may use this class.</summary>
internal sealed class SlowWrites(TimeProvider clock)
{
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(2);

    private long slowAt;

    public bool AreRecent
    {
        get
        {
            var since = Volatile.Read(ref slowAt);
            return since != 0 && clock.GetElapsedTime(since) < Memory;
        }
    }

    public void OnAttempt(Call call, TimeSpan duration, bool isAnswered)
    {
        if (!call.Request.NeedsIdempotencyKey)
        {
            return;
        }

        if (duration > call.FirstTimeLimit * 0.75)
        {
            Volatile.Write(ref slowAt, clock.GetTimestamp());
        }
        else if (isAnswered && Volatile.Read(ref slowAt) != 0)
        {
            // The cluster is fast, so a slow write has met a node that hangs. Such a write needs the time for a second attempt.
            Volatile.Write(ref slowAt, 0);
        }
    }
}
