namespace Keva.Store.Layouts;

/// <summary>Chooses how many parts a cluster should have. Few parts write more, because each part's batches are larger.</summary>
internal static class PartCount
{
    private const int MaxPercentOfMean = 115;

    /// <summary>The fewest parts that are even. Never fewer than the cluster has, because only an operator may ask for that move.</summary>
    public static int For(int nodes, int replicas, int present = 0)
    {
        var parts = Math.Max(present, 1);
        while (parts < Home.MaxParts && !IsEven(parts, nodes, replicas))
        {
            parts++;
        }

        return parts;
    }

    /// <summary>Whether every node gets a replica, and no node gets much more than the mean.</summary>
    private static bool IsEven(int parts, int nodes, int replicas)
    {
        var all = parts * Math.Min(replicas, nodes);
        var fullest = (all + nodes - 1) / Math.Max(nodes, 1);
        return all >= nodes && fullest * nodes * 100 <= all * MaxPercentOfMean;
    }
}
