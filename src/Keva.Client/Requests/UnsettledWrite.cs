using Keva.Client.Json;

namespace Keva.Client.Requests;

/// <summary>A write that the client has given up, but that may still reach the cluster.</summary>
/// <param name="Key">The write's first key, whose Raft group stores the answer.</param>
internal sealed record UnsettledWrite(string Key, string IdempotencyKey)
{
    private const int IdempotencyKeyReused = 422;

    public static UnsettledWrite? Of(NodeRequest request) =>
        request is { Key: { } key, Idempotency: { } number } ? new UnsettledWrite(key, number.Key) : null;

    /// <summary>
    /// Sends a transaction that changes nothing, with the write's idempotency key. The cluster executes only the first of the two. So the
    /// write has happened by then, or the cluster refuses it for the next ten minutes.
    /// </summary>
    public Task SettleAsync(Requester requester)
    {
        var nothing = new KevaTransaction { If = [KevaCondition.RevisionIs(Key, long.MaxValue)], Then = [KevaCommand.Delete(Key)] };
        var request = new NodeRequest("settle", HttpMethod.Post, "/v1/storage/txn")
        {
            Body = KevaJson.Write(nothing.ToMessage(), KevaJson.Default.TransactionMessage),
            IsJson = true,
            Idempotency = new IdempotencyToken(IdempotencyKey),
        };
        return requester.Background.AskAsync(request, CancellationToken.None, IdempotencyKeyReused).AsTask();
    }
}
