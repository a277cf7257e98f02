namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// A parsed value. Its substitutions are not resolved yet, and merges of objects that depend on a substitution are not done yet.
/// </summary>
internal abstract class HoconNode(SourcePosition position)
{
    public SourcePosition Position { get; } = position;

    public abstract string KindName { get; }
}

internal sealed class ScalarNode(HoconScalar value) : HoconNode(value.Position)
{
    public HoconScalar Value { get; } = value;

    public override string KindName => Value.KindName;
}

internal sealed class ArrayNode(SourcePosition position, IReadOnlyList<HoconNode> items) : HoconNode(position)
{
    public IReadOnlyList<HoconNode> Items { get; } = items;

    public override string KindName => "an array";
}

/// <summary>A substitution: <c>${path}</c> or <c>${?path}</c>.</summary>
/// <param name="position">The position in the file.</param>
/// <param name="path">The path as written.</param>
/// <param name="isOptional">Whether the substitution may have no value.</param>
/// <param name="includedAt">
/// If another file includes this file, the path of the object that contains the <c>include</c>. The substitution's path is looked up below
/// that object first, and then from the root.
/// </param>
internal sealed class SubstitutionNode(
    SourcePosition position,
    IReadOnlyList<string> path,
    bool isOptional,
    IReadOnlyList<string> includedAt) : HoconNode(position)
{
    public IReadOnlyList<string> Path { get; } = path;

    public bool IsOptional { get; } = isOptional;

    public IReadOnlyList<string> IncludedAt { get; } = includedAt;

    public override string KindName => "a substitution";

    public override string ToString() => $"${{{(IsOptional ? "?" : "")}{HoconPath.Render(Path)}}}";
}

/// <summary>Several values on one line. They are joined into one value when their substitutions are resolved.</summary>
internal sealed class ConcatenationNode(SourcePosition position, IReadOnlyList<ConcatenationPart> parts) : HoconNode(position)
{
    public IReadOnlyList<ConcatenationPart> Parts { get; } = parts;

    public override string KindName => "a concatenation";
}

/// <summary>One part of a concatenation.</summary>
/// <param name="Space">The white space between this part and the one before.</param>
/// <param name="Node">The value.</param>
internal readonly record struct ConcatenationPart(string Space, HoconNode Node);

/// <summary>The value of <c>key += element</c>: the former value of the key, with one more element.</summary>
internal sealed class AppendNode(SourcePosition position, HoconNode element) : HoconNode(position)
{
    public HoconNode Element { get; } = element;

    public override string KindName => "an array";
}

/// <summary>
/// An object. Its keys are in the order of their first appearance. For each key, it keeps all assigned values, oldest first. Which of them
/// apply is known only after the substitutions are resolved.
/// </summary>
internal sealed class ObjectNode(SourcePosition position) : HoconNode(position)
{
    private readonly OrderedDictionary<string, FieldStack> fields = new(StringComparer.Ordinal);

    public override string KindName => "an object";

    public IReadOnlyDictionary<string, FieldStack> Fields => fields;

    public FieldStack Stack(string key)
    {
        if (!fields.TryGetValue(key, out var stack))
        {
            stack = new FieldStack();
            fields.Add(key, stack);
        }

        return stack;
    }

    /// <summary>
    /// Returns the object at <paramref name="key"/> to which new fields are added. If the last value assigned to the key is an object,
    /// returns that object. Otherwise assigns a new object to the key and returns it.
    /// </summary>
    public ObjectNode OpenChild(string key, SourcePosition position)
    {
        var stack = Stack(key);
        if (stack.Count > 0 && stack[^1] is ObjectNode last)
        {
            return last;
        }

        var child = new ObjectNode(position);
        stack.Push(child);
        return child;
    }

    /// <summary>Assigns a value. If both the new value and the key's previous value are objects, they are merged immediately.</summary>
    public void Assign(string key, HoconNode value)
    {
        if (value is ObjectNode added)
        {
            OpenChild(key, value.Position).MergeFrom(added);
        }
        else
        {
            Stack(key).Push(value);
        }
    }

    /// <summary>
    /// Assigns all fields of <paramref name="later"/>, as if they were written at the end of this object. The caller must not use
    /// <paramref name="later"/> any more.
    /// </summary>
    public void MergeFrom(ObjectNode later)
    {
        foreach (var (key, stack) in later.fields)
        {
            for (var level = 0; level < stack.Count; level++)
            {
                Assign(key, stack[level]);
            }
        }
    }
}

/// <summary>All values of one key of an object, oldest first, with their resolved values as far as they are known.</summary>
internal sealed class FieldStack
{
    private readonly List<HoconNode> nodes = [];
    private Dictionary<int, HoconNode?>? resolved;

    public int Count => nodes.Count;

    public HoconNode this[int level] => nodes[level];

    public void Push(HoconNode node) => nodes.Add(node);

    public void PushAll(FieldStack later) => nodes.AddRange(later.nodes);

    /// <summary>Returns the resolved value of the key's assignments up to <paramref name="level"/>, if it is known already.</summary>
    public bool TryGetResolved(int level, out HoconNode? node)
    {
        node = null;
        return resolved is not null && resolved.TryGetValue(level, out node);
    }

    public void SetResolved(int level, HoconNode? node) => (resolved ??= [])[level] = node;
}
