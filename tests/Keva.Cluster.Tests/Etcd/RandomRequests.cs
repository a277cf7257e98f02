using Etcdserverpb;
using Google.Protobuf;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>
/// Makes random requests on a few keys. The same seed gives two servers the same request, each in its own revisions. There are at most
/// twelve keys, because etcd sorts only that many in a stable order.
/// </summary>
/// <param name="revisions">The server's revision after each change of keys.</param>
internal sealed class RandomRequests(int seed, IReadOnlyList<long> revisions)
{
    private static readonly string[] Keys = ["a", "a\0", "a/", "a/1", "a/2", "a0", "a\u00ff", "b", "b/1", "c", "d", "\u0080\u00ff"];

    private readonly Random random = new(seed);

    public IMessage Next(bool mayCompact) => random.Next(20) switch
    {
        0 when mayCompact => new CompactionRequest { Revision = Revision() },
        < 5 => Put(),
        < 10 => Range(mayBePast: true),
        < 11 => Delete(Interval()),
        < 17 => Transaction(mayNest: true),
        < 18 => new LeaseGrantRequest { ID = Lease(), TTL = 3600 },
        < 19 when Rarely() => new LeaseRevokeRequest { ID = Lease() },
        _ => new LeaseTimeToLiveRequest { ID = Lease(), Keys = !Rarely() },
    };

    private bool Rarely() => random.Next(6) == 0;

    private ByteString Key() => Bytes(Keys[random.Next(Keys.Length)]);

    private ByteString Value() => Bytes(new string("xy\xff"[random.Next(3)], random.Next(3)));

    private long Lease() => random.Next(1, 4);

    private long Revision() => revisions[Math.Max(0, revisions.Count - 1 - random.Next(random.Next(2, 30)))];

    private long RareRevision() => Rarely() ? Revision() : 0;

    private (ByteString Key, ByteString End) Interval() =>
        (Key(), random.Next(5) switch { 0 => ByteString.Empty, 1 => Bytes("\0"), 2 => Bytes("\xff\xff"), _ => Key() });

    private PutRequest Put()
    {
        var put = new PutRequest { Key = Key(), PrevKv = !Rarely(), IgnoreValue = Rarely() && Rarely(), IgnoreLease = Rarely() };
        put.Value = put.IgnoreValue && !Rarely() ? ByteString.Empty : Value();

        // If both the key and the lease are missing, etcd reports different errors for a put and a transaction.
        put.Lease = Rarely() && !put.IgnoreValue && (!put.IgnoreLease || Rarely()) ? Lease() : 0;
        return put;
    }

    private DeleteRangeRequest Delete((ByteString Key, ByteString End) keys) =>
        new() { Key = keys.Key, RangeEnd = keys.End, PrevKv = !Rarely() };

    private RangeRequest Range(bool mayBePast)
    {
        var ((key, end), order, target) = (Interval(), random.Next(3), random.Next(5));
        return new RangeRequest
        {
            Key = key,
            RangeEnd = end,
            SortOrder = (RangeRequest.Types.SortOrder)order,
            SortTarget = (RangeRequest.Types.SortTarget)target,

            // With a target but no order, etcd applies the limit before it sorts.
            Limit = order == 0 && target != 0 ? 0 : random.Next(5),
            Revision = mayBePast && random.Next(2) == 0 ? Revision() : 0,
            KeysOnly = Rarely(),
            CountOnly = Rarely(),
            MinModRevision = RareRevision(),
            MaxModRevision = RareRevision(),
            MinCreateRevision = RareRevision(),
            MaxCreateRevision = RareRevision(),
        };
    }

    private Compare Comparison()
    {
        var compare = random.Next(5) switch
        {
            0 => new Compare { Version = random.Next(4) },
            1 => new Compare { Target = Compare.Types.CompareTarget.Create, CreateRevision = Rarely() ? 0 : Revision() },
            2 => new Compare { Target = Compare.Types.CompareTarget.Mod, ModRevision = Rarely() ? 0 : Revision() },
            3 => new Compare { Target = Compare.Types.CompareTarget.Value, Value = Value() },
            _ => new Compare { Target = Compare.Types.CompareTarget.Lease, Lease = random.Next(3) },
        };
        (compare.Key, compare.RangeEnd) = random.Next(3) == 0 ? Interval() : (Key(), ByteString.Empty);
        compare.Result = (Compare.Types.CompareResult)random.Next(4);
        return compare;
    }

    private TxnRequest Transaction(bool mayNest) => new()
    {
        Compare = { Enumerable.Range(0, random.Next(3)).Select(_ => Comparison()) },
        Success = { Operations(mayNest) },
        Failure = { Operations(mayNest) },
    };

    // etcd overlooks a key that is changed twice if a deletion has an open end, or if two nested transactions are involved.
    private IEnumerable<RequestOp> Operations(bool mayNest) => Enumerable.Range(0, random.Next(5)).Select(index => random.Next(8) switch
    {
        < 3 when mayNest && index == 1 => new RequestOp { RequestTxn = Transaction(mayNest: false) },
        < 3 => new RequestOp { RequestPut = Put() },
        < 4 => new RequestOp { RequestDeleteRange = Delete(Rarely() ? (Bytes("a/"), Bytes("b")) : (Key(), ByteString.Empty)) },
        _ => new RequestOp { RequestRange = Range(mayBePast: false) },
    });
}
