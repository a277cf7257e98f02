using System.Net;
using Keva.Node.Memory.Usage;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services.Access;

/// <summary>
/// Logs requests that were refused because of their token: once a minute for each caller, and for only a few callers. A line has the route
/// and not the path, because a key's name can be a secret. Any thread may use this class.
/// </summary>
internal sealed class RefusalLog(ILogger logger, TimeProvider clock)
{
    private const int MaxLines = 10;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly HashSet<Caller> logged = [];
    private long periodBegan = clock.GetTimestamp();

    public void Add(Caller caller, IPAddress address, string method, string route)
    {
        lock (gate)
        {
            if (clock.GetElapsedTime(periodBegan) >= Period)
            {
                periodBegan = clock.GetTimestamp();
                logged.Clear();
            }

            if (logged.Count >= MaxLines || !logged.Add(caller))
            {
                return;
            }
        }

        AccessLog.Refused(logger, method, route, address, caller.Token is null ? "it has no valid token" : $"{caller} lacks the right");
    }
}
