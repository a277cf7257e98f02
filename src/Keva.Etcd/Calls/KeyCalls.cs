using Keva.Etcd.Wire;
using Keva.Store.Ranges;

namespace Keva.Etcd.Calls;

/// <summary>The service <c>KV</c>.</summary>
internal static class KeyCalls
{
    public static async Task<RangeAnswer> RangeAsync(EtcdCall call, RangeRequest request)
    {
        var (header, result) =
            await call.RunAsync(RangeTransaction.Of(RequestMapper.StepOf(request)), request.Serializable, call.SendsChunks);
        var page = result.Steps[0];
        if (call.SendsChunks && result.AnswerBytes > AnswerMapper.ChunkBytes)
        {
            call.RemainingChunks = AnswerMapper.ChunksOf(page.Records, request.KeysOnly);
            page = page with { Records = [] };
        }

        return AnswerMapper.ToRange(header, page, request.KeysOnly);
    }

    public static async Task<PutAnswer> PutAsync(EtcdCall call, PutRequest request)
    {
        var (header, result) = await call.RunAsync(RangeTransaction.Of(RequestMapper.StepOf(request)));
        return AnswerMapper.ToPut(header, result.Steps[0]);
    }

    public static async Task<DeleteAnswer> DeleteAsync(EtcdCall call, DeleteRequest request)
    {
        var (header, result) = await call.RunAsync(RangeTransaction.Of(RequestMapper.StepOf(request)));
        return AnswerMapper.ToDelete(header, result.Steps[0]);
    }

    public static async Task<TxnAnswer> TransactAsync(EtcdCall call, TxnRequest request)
    {
        var transaction = RequestMapper.TransactionOf(request);
        call.OnlyReads = transaction.OnlyReads;
        var (header, result) = await call.RunAsync(transaction, RequestMapper.IsSerializable(request));
        return AnswerMapper.ToTxn(header, transaction, result);
    }

    public static async Task<BareAnswer> CompactAsync(EtcdCall call, CompactRequest request)
    {
        var (header, _) = await call.RunAsync(new RangeTransaction([], [], []));
        EtcdErrors.ThrowIf(request.Revision > header.Revision, EtcdErrors.FutureRevision);
        EtcdErrors.ThrowIf((await call.Services.Ranges.CompactAsync(request.Revision)).Error);
        return new BareAnswer { Header = header };
    }
}
