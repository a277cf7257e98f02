using System.Collections.Concurrent;
using System.Globalization;
using Keva.Client;
using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// A node under verification. Requests are sent to this node alone, without failover, so that the history shows which node gave which
/// answer.
/// </summary>
/// <param name="name">The name of the node.</param>
/// <param name="url">The address of the node, as text.</param>
/// <param name="connect">Returns a new client that asks only this node.</param>
/// <param name="clock">The clock of the history.</param>
internal sealed class VerifiedNode(string name, string url, Func<KevaClient> connect, TimeProvider clock)
{
    /// <summary>Stands for a value that no client of this run has written.</summary>
    public const long ForeignValue = -1;

    // The keys have a time to live, so that they disappear even if the run cannot delete them. Keys are left behind if this program is
    // killed, or if a hung node resumes and carries out a write after the run has ended. The time to live is long, because a leader whose
    // clock is ahead expires keys early, and that would look like a lost write.
    public static readonly TimeSpan TimeToLive = TimeSpan.FromDays(30);

    // A client batches concurrent requests, and a batch fails as a whole. So each key prefix, and thus each Raft group, has its own client.
    private readonly ConcurrentDictionary<string, KevaClient> clients = new(StringComparer.Ordinal);

    public string Name => name;

    public string Url => url;

    /// <summary>How many requests are in flight. Only <see cref="NodeBalancer"/> uses this and the following properties.</summary>
    public int InFlight { get; set; }

    /// <summary>Whether the node has ever answered.</summary>
    public bool HasServed { get; set; }

    /// <summary>
    /// If the latest requests have all failed, the time at which the first of them was sent; null if the last request was answered.
    /// </summary>
    public long? FailingSince { get; set; }

    /// <summary>The node's current outage; null if the node serves requests.</summary>
    public NodeOutage? Failure { get; set; }

    /// <summary>Whether the node counts as failed. A failed node gets only one request at a time.</summary>
    public bool IsDown => Failure is not null || (!HasServed && FailingSince is not null);

    /// <summary>If the node has failed, this is the earliest time at which it gets another request.</summary>
    public long RetryAt { get; set; }

    /// <summary>Whether the node has answered one of the final reads after the clients had ended.</summary>
    public bool HasLastRead { get; set; }

    /// <summary>Sends a request.</summary>
    /// <param name="asked">The operation to send, with its answer not filled in yet.</param>
    /// <returns>
    /// The operation with its answer. If the request has failed, the operation has no answer, and its outcome counts as unknown. Whatever
    /// the error says, a write may have taken effect, because a proxy or the HTTP client may have sent it twice.
    /// </returns>
    public async Task<(Operation Operation, KevaException? Failure)> AskAsync(Operation asked)
    {
        var keva = clients.GetOrAdd(asked.Key[..asked.Key.LastIndexOf('/')], static (_, create) => create(), connect);
        try
        {
            switch (asked.Kind)
            {
                case OperationKind.Read:
                    var entry = await keva.GetAsync(asked.Key);
                    return (asked with { Value = ValueOf(entry), Completed = clock.GetTimestamp() }, null);
                case OperationKind.Set:
                    await keva.SetAsync(asked.Key, asked.Value!.Value.ToString(CultureInfo.InvariantCulture), TimeToLive);
                    return (asked with { Completed = clock.GetTimestamp() }, null);
                default:
                    var existed = await keva.DeleteAsync(asked.Key);
                    return (asked with { Existed = existed, Completed = clock.GetTimestamp() }, null);
            }
        }
        catch (KevaException exception)
        {
            return (asked, exception);
        }
    }

    private static long? ValueOf(KevaEntry? entry)
    {
        if (entry is null)
        {
            return null;
        }

        return long.TryParse(entry.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : ForeignValue;
    }
}
