namespace Keva.Client.Requests;

/// <summary>
/// Decides whether an address leads to the cluster that the application means. The given addresses define that cluster, also after a
/// restore. From the client's network, an address that a member advertises may lead to any other cluster.
/// </summary>
/// <param name="fixedId">The id, if not even the given addresses may change it.</param>
internal sealed class ExpectedCluster(TimeProvider clock, string? fixedId = null)
{
    public const string RequestHeader = "Keva-Expected-Cluster";
    public const string AnswerHeader = "Keva-Cluster";

    private const int Misdirected = 421;

    // An IP address speaks for a given name only just after a lookup. Later, another cluster may have inherited that address.
    private static readonly TimeSpan LookupLifetime = 2 * NameLookup.MinInterval;

    private readonly bool isFixed = fixedId is not null;
    private string? id = fixedId;

    /// <summary>Null until a given address has named its cluster.</summary>
    public string? Id => Volatile.Read(ref id);

    /// <summary>Whether the node has refused the expected id. A repaired cluster names its new id, but accepts the former one.</summary>
    public static bool IsRefused(string? expected, string? named, int status) =>
        status == Misdirected && expected is not null && named is not null && named != expected;

    /// <summary>Whether any cluster that answers at this address is the right one.</summary>
    public bool IsDefinedBy(NodeEndpoint node)
    {
        if (Id is null)
        {
            return true;
        }

        if (!node.IsGiven || isFixed)
        {
            return false;
        }

        return node.Address is null || clock.GetElapsedTime(node.ResolvedAt) < LookupLifetime;
    }

    /// <summary>Whether the client must ask for the cluster's id before it sends anything else to this address.</summary>
    public bool NeedsProof(NodeEndpoint node)
    {
        if (node.IsGiven)
        {
            return false;
        }

        return !node.HasUnbrokenProof || node.Proof?.Id != Id;
    }

    /// <summary>Takes the id from an answer of a given address. A late answer cannot undo a newer one.</summary>
    /// <param name="before">The value of <see cref="Id"/> when the request was sent.</param>
    /// <param name="named">The id in the answer.</param>
    public void Learn(string? before, string? named)
    {
        if (named is not null && named != before && !isFixed)
        {
            Interlocked.CompareExchange(ref id, named, before);
        }
    }
}

/// <summary>A discovered address has shown that it leads to the cluster with this id.</summary>
/// <param name="Breaks">The value of <see cref="NodeEndpoint.Breaks"/> at that time.</param>
internal sealed record ClusterProof(string? Id, int Breaks);
