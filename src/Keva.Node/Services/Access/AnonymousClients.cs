using System.Collections.Concurrent;
using System.Net;
using Keva.Node.Base.Network;
using Keva.Node.Security;

namespace Keva.Node.Services.Access;

/// <summary>
/// Remembers the addresses from which requests without a token came. Operators use this list to find the clients that still need a token.
/// </summary>
internal sealed class AnonymousClients(TimeProvider clock)
{
    /// <summary>
    /// The maximum number of addresses. If the list is full, a new address replaces the address that has been silent for longest.
    /// </summary>
    private const int MaxCount = 1000;

    private readonly ConcurrentDictionary<IPAddress, Visits> clients = new();
    private readonly Lock gate = new();
    private long requests;

    /// <summary>The number of requests without a token since the node started.</summary>
    public long Requests => Interlocked.Read(ref requests);

    /// <summary>The addresses, ordered by the time of their last request, most recent first.</summary>
    public IReadOnlyList<AnonymousClient> Current =>
    [
        .. clients
            .Select(client => new AnonymousClient(client.Key, client.Value.Requests, client.Value.Last))
            .OrderByDescending(client => client.LastSeen),
    ];

    public void Record(IPAddress address)
    {
        address = CallerAddress.Of(address);
        Interlocked.Increment(ref requests);
        (clients.GetValueOrDefault(address) ?? Add(address)).Record(clock.GetUtcNow());
    }

    private Visits Add(IPAddress address)
    {
        lock (gate)
        {
            if (clients.Count >= MaxCount && !clients.ContainsKey(address))
            {
                clients.TryRemove(clients.MinBy(client => client.Value.Last).Key, out _);
            }

            return clients.GetOrAdd(address, static _ => new Visits());
        }
    }

    private sealed class Visits
    {
        private long requests;
        private long lastTicks;

        public long Requests => Interlocked.Read(ref requests);

        public DateTimeOffset Last => new(Interlocked.Read(ref lastTicks), TimeSpan.Zero);

        public void Record(DateTimeOffset now)
        {
            Interlocked.Increment(ref requests);
            Interlocked.Exchange(ref lastTicks, now.UtcTicks);
        }
    }
}
