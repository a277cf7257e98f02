using System.Globalization;
using System.Text;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// The last order to recover that a cluster has accepted, as a record in group 0. The order stays in the desired state, but it applies only
/// to the Raft groups that have not served since. So it never acts on a later loss.
/// </summary>
/// <param name="Cluster">The cluster that has accepted the order. A successor inherits the record, and ignores it.</param>
/// <param name="Id">The value of <c>recover</c>: a <see cref="LossId"/>, or the id of the cluster that this cluster has replaced.</param>
internal sealed record RecoveryOrder(string Cluster, string Id)
{
    private const string Finished = "finished";
    private const string Open = "open";

    /// <summary>The numbers of the groups that have served since the order was accepted, in ascending order.</summary>
    public IReadOnlyList<uint> Served { get; init; } = [];

    public bool IsFinished { get; init; }

    /// <summary>Returns null if the value is no record of this cluster.</summary>
    public static RecoveryOrder? FromRecord(ReadOnlySpan<byte> value, string cluster)
    {
        if (Encoding.UTF8.GetString(value).Split(' ') is not [var owner, var id, var state, .. var served] || owner != cluster)
        {
            return null;
        }

        return new RecoveryOrder(cluster, id)
        {
            Served = Array.ConvertAll(served, number => uint.Parse(number, CultureInfo.InvariantCulture)),
            IsFinished = state != Open,
        };
    }

    public byte[] ToRecord()
    {
        var served = Served.Select(number => number.ToString(CultureInfo.InvariantCulture));
        return Encoding.UTF8.GetBytes(string.Join(' ', [Cluster, Id, IsFinished ? Finished : Open, .. served]));
    }

    public bool Covers(uint group) => !IsFinished && !Served.Contains(group);

    public RecoveryOrder WithServed(IEnumerable<uint> groups) => this with { Served = [.. Served.Union(groups).Order()] };
}
