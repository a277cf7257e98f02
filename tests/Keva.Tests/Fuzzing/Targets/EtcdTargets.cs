using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Keva.Etcd.Calls;
using Keva.Etcd.Transport;
using Keva.Etcd.Wire;
using Keva.Node.Services.Keys;
using Keva.Store;
using Keva.Tests.Fuzzing.Engine;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Transactions of etcd's clients, from their bytes to the store. Whatever passes the rules must be safe in the log.</summary>
internal static class EtcdTargets
{
    private static readonly RequestRules Rules = new(maxKeyBytes: 100, maxValueBytes: 10_000);
    private static readonly FuzzLimits Limits = new() { FixedBytes = 1 << 20, BytesPerByte = 1024 };

    private static readonly byte[] Sample = """
        {"compare":[{"key":"YQ==","target":"MOD","result":2,"mod_revision":7}],"unknown":[null,1.5],
         "success":[{"request_put":{"key":"YQ==","value":"MQ==","prevKv":true}},
          {"request_txn":{"success":[{"request_range":{"key":"AA==","range_end":"AA==","limit":"1","sort_target":"VALUE"}}]}}],
         "failure":[{"request_delete_range":{"key":"YQ==","range_end":"//8="}}]}
        """u8.ToArray();

    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("etcd JSON", (input, meter) => Run(() => JsonMessages.Parse<TxnRequest>(input), meter), () => [Sample])
        {
            Limits = Limits,
        },
        new FuzzTarget(
            "etcd gRPC", (input, meter) => Run(() => [BinaryMessages<TxnRequest>.Parse(new ReadOnlySequence<byte>(input))], meter), Binary)
        {
            Limits = Limits,
        },
    ];

    private static IEnumerable<byte[]> Binary()
    {
        // Inner messages that claim to be 2 GiB long, at two levels.
        yield return [0x1a, 0xff, 0xff, 0xff, 0xff, 0x07];
        yield return [0x12, 12, 0x12, 0xff, 0xff, 0xff, 0xff, 0x07, 0x0a, 0xff, 0xff, 0xff, 0xff, 0x03];
        var request = JsonMessages.Parse<TxnRequest>(Sample)[0];
        yield return request.ToByteArray();
        request.Success[0].RequestPut.Value = ByteString.CopyFrom(new byte[9000]);
        yield return request.ToByteArray();
        request.Compare[0].RangeEnd = ByteString.CopyFromUtf8("b");
        yield return request.ToByteArray();
    }

    private static FuzzOutcome Run(Func<List<TxnRequest>> parse, FuzzMeter meter)
    {
        try
        {
            List<TxnRequest> requests;
            using (meter.Measure())
            {
                requests = parse();
            }

            var state = new StateMachine();
            foreach (var transaction in requests.Select(RequestMapper.TransactionOf))
            {
                EtcdErrors.ThrowIf(Rules.CheckRanges(transaction));
                state.Apply(state.AppliedIndex + 1, 1, transaction.Encode(default));
                state.CheckInvariants();
            }

            return FuzzOutcome.Accepted;
        }
        catch (RpcException refusal)
        {
            return FuzzOutcome.Refused(refusal.Status.Detail);
        }
    }
}
