using Keva.Client;

namespace Keva.ServiceDiscovery.Registering;

/// <summary>The key that lists one instance of a service. It belongs to a session, so it disappears with its process.</summary>
internal sealed class InstanceKey(KevaClient client, string key, TimeSpan sessionTime)
{
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromSeconds(2);

    private KevaSession? session;
    private long revision;

    /// <summary>Cancelled when the session may have ended. It is never cancelled while there is no session.</summary>
    public CancellationToken LostToken => session?.LostToken ?? CancellationToken.None;

    /// <summary>Writes the key, unless it exists in a living session. Returns whether it has written.</summary>
    public async Task<bool> EnsureAsync(string value, CancellationToken cancellation)
    {
        if (session is { LostToken.IsCancellationRequested: false }
            && await client.GetAsync(key, cancellation).ConfigureAwait(false) is not null)
        {
            return false;
        }

        // The cluster may still have the old session. It ends only after the key has moved, so callers see no gap.
        var opened = await client.OpenSessionAsync(sessionTime, cancellation).ConfigureAwait(false);
        try
        {
            revision = await opened.SetAsync(key, value, cancellation).ConfigureAwait(false);
        }
        catch
        {
            await opened.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        if (Interlocked.Exchange(ref session, opened) is { } former)
        {
            await former.DisposeAsync().ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Returns whether there was a session. If the cluster does not answer, the key expires by itself.</summary>
    public async Task<bool> RemoveAsync()
    {
        if (Interlocked.Exchange(ref session, null) is not { } ended)
        {
            return false;
        }

        // The end of a session looks like an expiry, which callers distrust after an outage. A deletion shows that the instance has left.
        Task deleting = client.WithTimeout(DeletionTimeout).TryDeleteAsync(key, revision, CancellationToken.None);
        await deleting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended.DisposeAsync().ConfigureAwait(false);
        return true;
    }
}
