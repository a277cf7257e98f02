using System.Globalization;
using System.Text;
using Grpc.Core;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>
/// The claims to one lock or one election. Each claim is a key of a lease below the name, and the oldest key wins. etcd's client libraries
/// use the same keys when they do this work themselves, so both kinds of clients can share a lock.
/// </summary>
internal sealed class ClaimQueue(EtcdCall call, ReadOnlyMemory<byte> name)
{
    private static readonly Status Expired = new(StatusCode.Unknown, "mutex: session is expired");

    private readonly KeyInterval keys = KeyInterval.OfPrefix((byte[])[.. name.Span, (byte)'/']);

    /// <summary>Holds as long as the claim that was made at this revision exists.</summary>
    public static Condition Stands(ReadOnlyMemory<byte> key, long created) =>
        Condition.Compare(key, CompareTarget.CreateRevision, CompareOperator.Equal, created);

    /// <summary>Returns the claim once it is the oldest. If the lease has a claim already, that claim keeps its place.</summary>
    public async Task<(long Revision, KeyValueRecord Claim)> WinAsync(long lease, ReadOnlyMemory<byte> value)
    {
        var digits = (lease < 0 ? "-" : "") + Int128.Abs(lease).ToString("x", CultureInfo.InvariantCulture).TrimStart('0');
        byte[] key = [.. keys.Start.Span, .. Encoding.ASCII.GetBytes(digits)];
        var own = KeyInterval.OfKey(key);
        var (_, made) = await call.RunAsync(new RangeTransaction([], [new RangeStep.Put(key, value, lease), new RangeStep.Get(own)], []));
        var claim = made.Steps[1].Records[0];
        try
        {
            return (await WaitForOlderClaimsAsync(claim), claim);
        }
        catch (OperationCanceledException) when (call.IsAbandoned())
        {
            // If the client has repeated its call at another node, that call has written the key again, and the claim must stay.
            var isUntouched = Condition.RevisionIs(key, claim.ModRevision);
            await call.Services.Ranges.RunAsync(new RangeTransaction([isUntouched], [new RangeStep.Delete(own)], []));
            throw;
        }
    }

    /// <summary>Returns the oldest claim; none if there is no claim.</summary>
    public async Task<(long Revision, KeyValueRecord Claim)> FirstAsync()
    {
        var oldest = new RangeStep.Get(keys) { SortBy = SortTarget.CreateRevision, Limit = 1 };
        var (header, result) = await call.RunAsync(RangeTransaction.Of(oldest));
        return (header.Revision, result.Steps[0].Records is [var claim] ? claim : default);
    }

    /// <summary>Reports the changes after a revision, until the caller has enough. May also return earlier; then read again.</summary>
    /// <param name="only">Only this claim's changes count; none for the changes of all claims.</param>
    /// <param name="wantsMore">Called for each change.</param>
    public async Task FollowAsync(KeyValueRecord only, long since, Func<KeyChange, Task<bool>> wantsMore, CancellationToken cancellation)
    {
        call.ReleaseAll();
        var wanted = only.IsNone ? keys : KeyInterval.OfKey(only.Key);
        using var watch = await call.Services.Ranges.WatchAsync(wanted, since, cancellation);
        ThrowIf(watch.Error is { Error: KevaError.Compacted } ? null : watch.Error);
        await foreach (var batch in watch.Changes.ReadAllAsync(cancellation).Prepend(watch.Missed))
        {
            foreach (var change in batch.Changes.Where(change => change.Revision > since && wanted.Contains(change.Record.KeySpan)))
            {
                if (!await wantsMore(change))
                {
                    return;
                }
            }
        }
    }

    private async Task<long> WaitForOlderClaimsAsync(KeyValueRecord claim)
    {
        var nextOlder = new RangeStep.Get(keys)
        {
            Created = new RevisionFilter(0, claim.CreateRevision - 1),
            SortBy = SortTarget.CreateRevision,
            IsDescending = true,
            OmitsValues = true,
            Limit = 1,
        };
        while (true)
        {
            call.Ended.ThrowIfCancellationRequested();
            var (header, result) = await call.RunAsync(new RangeTransaction([Stands(claim.Key, claim.CreateRevision)], [nextOlder], []));
            ThrowIf(!result.Succeeded, Expired);
            if (result.Steps[0].Records is not [var ahead])
            {
                return header.Revision;
            }

            await FollowAsync(ahead, header.Revision, change => Task.FromResult(change.Kind == KeyChangeKind.Set), call.Ended);
        }
    }
}
