namespace Keva.Store.Tree;

/// <summary>
/// Builds a tree from records that arrive in ascending order. It fills the leaves from left to right and then adds the
/// branches, level by level. It needs no search and no split, and writes each leaf only once.
/// </summary>
internal sealed class TreeBuilder
{
    // Do not fill a leaf completely. Otherwise the first random inserts after a restart would split every leaf of the tree.
    private const int LeafFill = TreeNode.Capacity * 7 / 8;
    private const int BranchFill = TreeNode.Capacity * 7 / 8;

    private readonly List<Subtree> leaves = [];
    private Leaf current = new();
    private KeyValueRecord last;
    private int count;
    private long contentBytes;

    public TreeBuilder() => leaves.Add(new Subtree(default, current));

    /// <summary>Whether the key may come next, because it is above all keys before it.</summary>
    public bool IsInOrder(ReadOnlySpan<byte> key) => last.IsNone || last.KeySpan.SequenceCompareTo(key) < 0;

    public void Append(KeyValueRecord record)
    {
        StoreInvariant.Check(IsInOrder(record.KeySpan), "a tree is built from keys in ascending order");
        if (current.Count == LeafFill)
        {
            var next = new Leaf();
            current.Link(next);
            leaves.Add(new Subtree(Separator.Between(last, record), next));
            current = next;
        }

        current.Append(record);
        last = record;
        count = checked(count + 1);
        contentBytes += record.ContentSize;
    }

    /// <summary>Returns the finished tree. Do not use the builder after this call.</summary>
    public KeyValueMap Build()
    {
        var level = leaves;
        while (level.Count > 1)
        {
            level = BuildBranches(level);
        }

        return new KeyValueMap(level[0].Root, (Leaf)leaves[0].Root, count, contentBytes);
    }

    /// <summary>Distributes the nodes evenly, so that every branch gets at least two children.</summary>
    private static List<Subtree> BuildBranches(List<Subtree> nodes)
    {
        var branchCount = (nodes.Count + BranchFill - 1) / BranchFill;
        var branches = new List<Subtree>(branchCount);
        for (var i = 0; i < branchCount; i++)
        {
            var start = (int)((long)nodes.Count * i / branchCount);
            var end = (int)((long)nodes.Count * (i + 1) / branchCount);
            var branch = new Branch(nodes[start].Root);
            for (var child = start + 1; child < end; child++)
            {
                branch.Insert(branch.Count, nodes[child].LowerBound, nodes[child].Root);
            }

            branches.Add(new Subtree(nodes[start].LowerBound, branch));
        }

        return branches;
    }

    /// <summary>Holds a node and the key that separates that node from its left neighbour. The leftmost node has no separator.</summary>
    private readonly record struct Subtree(KeyValueRecord LowerBound, TreeNode Root);
}
