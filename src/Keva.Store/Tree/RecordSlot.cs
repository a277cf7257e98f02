namespace Keva.Store.Tree;

/// <summary>The position of a key in the tree, or the position where it would be inserted.</summary>
internal readonly record struct RecordSlot(Leaf Leaf, int Position, bool Found)
{
    /// <summary>The record in this slot; none if the key was not found.</summary>
    public KeyValueRecord Record => Found ? Leaf[Position] : default;
}
