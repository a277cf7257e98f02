using System.Net;
using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Memory.Usage;
using Keva.Node.Security;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Services.Usage;

/// <summary>Counts the requests of one client for their <see cref="Caller"/>. A front has a meter for each connection or call.</summary>
internal sealed class RequestMeter
{
    private static readonly TimeSpan SlowTime = TimeSpan.FromMilliseconds(500);

    private readonly NodeUsage usage;
    private readonly IPAddress address;
    private ReadOnlyMemory<byte> firstKey;

    public RequestMeter(NodeUsage usage, IPAddress address)
    {
        (this.usage, this.address) = (usage, address);
        Caller = usage.Callers.ForAddress(address);
    }

    public Caller Caller { get; private set; }

    /// <summary>The writes of the present request get this patience.</summary>
    public Patience Patience { get; set; }

    /// <summary>Whether <see cref="OnKey"/> should get all keys of a transaction, and not only the first one.</summary>
    public bool WantsAllKeys => usage.HotKeys is not null;

    public void Identify(AccessToken? token) =>
        Caller = token is { IsAnonymous: false } ? usage.Callers.ForToken(token.Name) : usage.Callers.ForAddress(address);

    public void OnKey(ReadOnlyMemory<byte> key)
    {
        // A lock counts under its name. The store's other records have secrets in their keys.
        if (SystemKeys.IsQueue(key.Span, out var name))
        {
            usage.HotKeys?.Add(name);
        }
        else if (!key.IsEmpty && !SystemKeys.Contains(key.Span))
        {
            firstKey = firstKey.IsEmpty ? key : firstKey;
            usage.HotKeys?.Add(key.Span);
        }
    }

    /// <summary>Counts a request, or one transaction of a batch.</summary>
    /// <param name="status">As in HTTP.</param>
    /// <param name="calls">How many of the application's calls the request has served.</param>
    public void Count(string method, string route, int status, int calls = 1)
    {
        var code = (HttpStatusCode)status;
        var caller = code == HttpStatusCode.Unauthorized ? usage.Callers.ForAddress(address) : Caller;
        var lacksRight = code is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
        var exceedsLimit =
            code is HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.TooManyRequests or HttpStatusCode.InsufficientStorage;
        caller.CountRequest(isRefused: lacksRight || exceedsLimit, calls);
        if (code == HttpStatusCode.Unauthorized || (lacksRight && caller.Token is not null))
        {
            usage.Refusals.Add(caller, address, method, route);
        }
    }

    /// <param name="time">Without any wait that the client has asked for.</param>
    public void OnAnswered(string method, string route, int status, long bytes, TimeSpan time)
    {
        if (bytes > 0)
        {
            Caller.CountBytes(bytes);
        }

        if (time >= SlowTime && !firstKey.IsEmpty)
        {
            usage.AddSlowRequest(Caller, method, route, FirstFolder.Of(Encoding.UTF8.GetString(firstKey.Span)), status, time);
        }

        // The key may be a part of a large body.
        firstKey = default;
    }

    /// <summary>Begins a watch, if the caller may have another one. The watch counts until it is disposed of.</summary>
    public async Task<KeyWatch> WatchAsync(Func<Task<KeyWatch>> begin)
    {
        Caller? holder = Caller;
        if (!usage.Watches.TryTake(holder, 1))
        {
            return KeyWatch.Refused(new KevaFailure(
                KevaError.Busy,
                $"This node has {CountText.Of(usage.Watches.Limit, "watch", "watches")} already, "
                + $"and {holder} has {holder.Held(Resource.Watches)} of them. End some, or watch another node."));
        }

        KeyWatch? begun = null;
        try
        {
            var watch = await begin();
            begun = watch.Error is null ? watch : null;
            begun?.OnDispose(GiveBack);
            return watch;
        }
        finally
        {
            if (begun is null)
            {
                GiveBack();
            }
        }

        // A watch may be disposed of twice.
        void GiveBack()
        {
            if (Interlocked.Exchange(ref holder, null) is { } last)
            {
                usage.Watches.GiveBack(last, 1);
            }
        }
    }
}
