using Keva.Etcd.Wire;
using Keva.Store.Ranges;

namespace Keva.Etcd.Calls;

/// <summary>The service <c>KV</c>.</summary>
internal static class KeyCalls
{
    public static async Task<RangeAnswer> RangeAsync(EtcdCall call, RangeRequest request)
    {
        var (header, result) = await call.RunAsync(RangeTransaction.Of(Requests.StepOf(request)), request.Serializable, call.SendsPieces);
        var page = result.Steps[0];
        if (call.SendsPieces && result.AnswerBytes > Answers.PieceBytes)
        {
            call.FurtherPieces = Answers.PiecesOf(page.Records, request.KeysOnly);
            page = page with { Records = [] };
        }

        return Answers.OfRange(header, page, request.KeysOnly);
    }

    public static async Task<PutAnswer> PutAsync(EtcdCall call, PutRequest request)
    {
        var (header, result) = await call.RunAsync(RangeTransaction.Of(Requests.StepOf(request)));
        return Answers.OfPut(header, result.Steps[0]);
    }

    public static async Task<DeleteAnswer> DeleteAsync(EtcdCall call, DeleteRequest request)
    {
        var (header, result) = await call.RunAsync(RangeTransaction.Of(Requests.StepOf(request)));
        return Answers.OfDelete(header, result.Steps[0]);
    }

    public static async Task<TxnAnswer> TransactAsync(EtcdCall call, TxnRequest request)
    {
        var transaction = Requests.TransactionOf(request);
        var (header, result) = await call.RunAsync(transaction, Requests.IsSerializable(request));
        return Answers.OfTransaction(header, transaction, result);
    }

    public static async Task<BareAnswer> CompactAsync(EtcdCall call, CompactRequest request)
    {
        var (header, _) = await call.RunAsync(new RangeTransaction([], [], []));
        EtcdErrors.ThrowIf(request.Revision > header.Revision, EtcdErrors.FutureRevision);
        EtcdErrors.ThrowIf((await call.Services.Ranges.CompactAsync(request.Revision)).Error);
        return new BareAnswer { Header = header };
    }
}
