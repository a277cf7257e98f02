using System.Diagnostics.CodeAnalysis;

namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// A value after all merging and substitution. Its source position is that of the assignment. For <c>a = ${b}</c>, the position is the line
/// that assigns <c>a</c>, not the line that assigns <c>b</c>. The same value may appear at several places in the tree.
/// </summary>
internal abstract class HoconValue
{
    private protected HoconValue(SourcePosition position, long weight)
    {
        Position = position;
        Weight = weight;
    }

    public SourcePosition Position { get; }

    /// <summary>The kind of the value as error messages name it, such as "an object".</summary>
    public abstract string KindName { get; }

    /// <summary>
    /// The number of values and characters in this value, including everything nested in it. A shared value counts each time it appears, so
    /// this is the cost of walking through the tree.
    /// </summary>
    internal long Weight { get; }
}

/// <summary>The types of simple values.</summary>
internal enum HoconScalarKind
{
    /// <summary>A quoted or unquoted string, or a text that was joined from several parts.</summary>
    String,

    /// <summary>A number as defined by JSON. <see cref="HoconScalar.Text"/> contains it as written.</summary>
    Number,

    Boolean,

    Null,
}

/// <summary>A simple value, which is neither an object nor an array.</summary>
internal sealed class HoconScalar(HoconScalarKind kind, string text, SourcePosition position)
    : HoconValue(position, 1 + text.Length)
{
    public HoconScalarKind Kind { get; } = kind;

    /// <summary>The content of a string, a number as written, or <c>true</c>, <c>false</c> or <c>null</c>.</summary>
    public string Text { get; } = text;

    public override string KindName => Kind switch
    {
        HoconScalarKind.String => "a string",
        HoconScalarKind.Number => "a number",
        HoconScalarKind.Boolean => "a boolean",
        _ => "null",
    };

    public override string ToString() => Text;
}

internal sealed class HoconArray : HoconValue
{
    internal HoconArray(IReadOnlyList<HoconValue> items, SourcePosition position)
        : base(position, 1 + items.Sum(item => item.Weight)) => Items = items;

    public IReadOnlyList<HoconValue> Items { get; }

    public override string KindName => "an array";
}

/// <summary>An object. Its keys are in the order of their first appearance.</summary>
internal sealed class HoconObject : HoconValue
{
    private readonly OrderedDictionary<string, HoconValue> fields;

    internal HoconObject(OrderedDictionary<string, HoconValue> fields, SourcePosition position)
        : base(position, 1 + fields.Sum(field => field.Key.Length + field.Value.Weight)) => this.fields = fields;

    public IReadOnlyDictionary<string, HoconValue> Fields => fields;

    public override string KindName => "an object";

    public bool TryGet(string key, [NotNullWhen(true)] out HoconValue? value) => fields.TryGetValue(key, out value);
}
