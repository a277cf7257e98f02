using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Keva.Node.Base.Network;

namespace Keva.Node.Security.Admission;

/// <summary>
/// The present addresses of some hosts, and of this machine. A name is resolved only once an unknown address has called, so a node whose
/// callers all authenticate asks no name server. Thread-safe.
/// </summary>
internal sealed class HostAddresses(INameService names, TimeProvider clock) : IDisposable
{
    /// <summary>Unknown callers cause at most one lookup of each name in this time.</summary>
    public static readonly TimeSpan MinLookupInterval = TimeSpan.FromSeconds(1);

    /// <summary>After this time, an address that a name has lost is forgotten.</summary>
    public static readonly TimeSpan MaxLookupInterval = TimeSpan.FromSeconds(30);

    /// <summary>How long a caller waits for a silent name server.</summary>
    public static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly Entry ownMachine = new(names.ListOwnAddressesAsync);
    private Dictionary<string, Entry> hosts = new(StringComparer.OrdinalIgnoreCase);
    private ITimer? timer;
    private bool isDisposed;

    private IEnumerable<Entry> Entries => hosts.Values.Append(ownMachine);

    /// <param name="wanted">Names and IP addresses.</param>
    public void SetHosts(IEnumerable<string> wanted)
    {
        lock (gate)
        {
            hosts = wanted
                .Distinct(StringComparer.OrdinalIgnoreCase)
                .ToDictionary(host => host, host => hosts.GetValueOrDefault(host) ?? EntryFor(host), StringComparer.OrdinalIgnoreCase);
        }
    }

    /// <summary>Whether a host had this address at its last lookup.</summary>
    public bool Contains(IPAddress address)
    {
        lock (gate)
        {
            return Entries.Any(entry => entry.Addresses.Contains(address));
        }
    }

    /// <summary>Looks the hosts up again, and returns as soon as one of them has the address.</summary>
    public async Task<bool> FindAsync(IPAddress address)
    {
        var lookups = BeginLookups();
        if (lookups.Count == 0)
        {
            return Contains(address);
        }

        using var timeout = new CancellationTokenSource(LookupTimeout, clock);
        while (!Contains(address) && lookups.Count > 0 && !timeout.IsCancellationRequested)
        {
            await ((Task)Task.WhenAny(lookups)).WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lookups.RemoveAll(lookup => lookup.IsCompleted);
        }

        return Contains(address);
    }

    /// <summary>Looks up each host that is due. Returns all lookups that are under way.</summary>
    public List<Task> BeginLookups()
    {
        lock (gate)
        {
            if (isDisposed)
            {
                return [];
            }

            timer ??= clock.CreateTimer(_ => OnTimer(), state: null, MaxLookupInterval, Timeout.InfiniteTimeSpan);
            foreach (var entry in Entries.Where(IsDue))
            {
                entry.BegunAt = clock.GetTimestamp();
                entry.Lookup = LookUpAsync(entry);
            }

            return [.. Entries.Select(entry => entry.Lookup).Where(lookup => !lookup.IsCompleted)];
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            timer?.Dispose();
        }
    }

    private static async Task LookUpAsync(Entry entry)
    {
        try
        {
            entry.Addresses = Array.ConvertAll(await entry.Find!(), CallerAddress.Of);
        }
        catch (SocketException unknown) when (unknown.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
        {
            entry.Addresses = [];
        }
        catch (Exception exception) when (exception is SocketException or NetworkInformationException or ArgumentException)
        {
            // An outage of the name servers must lock nobody out, so the host keeps its last addresses.
        }
    }

    private void OnTimer()
    {
        lock (gate)
        {
            timer!.Dispose();
            timer = null;
        }

        BeginLookups();
    }

    private Entry EntryFor(string host) => IPAddress.TryParse(host, out var literal)
        ? new Entry(find: null) { Addresses = [CallerAddress.Of(literal)] }
        : new Entry(() => names.ResolveAsync(host));

    private bool IsDue(Entry entry) =>
        entry.Find is not null
        && entry.Lookup.IsCompleted
        && (entry.BegunAt is not { } begunAt || clock.GetElapsedTime(begunAt) >= MinLookupInterval);

    /// <param name="find">Null for an IP address, which needs no lookup.</param>
    private sealed class Entry(Func<Task<IPAddress[]>>? find)
    {
        private volatile IPAddress[] addresses = [];

        public Func<Task<IPAddress[]>>? Find => find;

        public IPAddress[] Addresses { get => addresses; set => addresses = value; }

        public Task Lookup { get; set; } = Task.CompletedTask;

        public long? BegunAt { get; set; }
    }
}
