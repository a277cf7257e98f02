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

    public void OnAttempt(Call call, TimeSpan duration)
    {
        if (call.Request.NeedsIdempotencyKey && duration > call.FirstTimeLimit * 0.75)
        {
            Volatile.Write(ref slowAt, clock.GetTimestamp());
        }
    }
}
