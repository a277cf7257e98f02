using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Keva.Node.Configuration.Toml;

/// <summary>A value in a TOML document, with its position.</summary>
internal abstract class TomlValue(SourcePosition position)
{
    public SourcePosition Position { get; } = position;

    /// <summary>The kind of the value as error messages name it, such as "an integer".</summary>
    public abstract string KindName { get; }
}

internal sealed class TomlString(string value, SourcePosition position) : TomlValue(position)
{
    public string Value { get; } = value;

    public override string KindName => "a string";

    public override string ToString() => Value;
}

internal sealed class TomlInteger(long value, SourcePosition position) : TomlValue(position)
{
    public long Value { get; } = value;

    public override string KindName => "an integer";

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

internal sealed class TomlFloat(double value, SourcePosition position) : TomlValue(position)
{
    public double Value { get; } = value;

    public override string KindName => "a float";

    /// <summary>Returns the float in TOML's format. Reading this text returns the same float.</summary>
    public override string ToString()
    {
        if (double.IsNaN(Value))
        {
            return "nan";
        }

        if (double.IsInfinity(Value))
        {
            return Value > 0 ? "inf" : "-inf";
        }

        var text = Value.ToString("R", CultureInfo.InvariantCulture);
        return text.AsSpan().ContainsAny('.', 'E') ? text : text + ".0";
    }
}

internal sealed class TomlBoolean(bool value, SourcePosition position) : TomlValue(position)
{
    public bool Value { get; } = value;

    public override string KindName => "a boolean";

    public override string ToString() => Value ? "true" : "false";
}

internal sealed class TomlArray(SourcePosition position, bool isOfTables, List<TomlValue> items) : TomlValue(position)
{
    public IReadOnlyList<TomlValue> Items => items;

    public override string KindName => IsOfTables ? "an array of tables" : "an array";

    /// <summary>Whether <c>[[name]]</c> headers have created the array. Only such an array can be extended.</summary>
    public bool IsOfTables { get; } = isOfTables;

    public void Add(TomlValue item) => items.Add(item);
}

/// <summary>One part of a dotted key, without its quotes.</summary>
internal readonly record struct TomlKeySegment(string Name, SourcePosition Position);

/// <summary>A key with its value.</summary>
internal sealed record TomlMember(string Key, SourcePosition KeyPosition, TomlValue Value);

/// <summary>A table. Its members are in the order of the file.</summary>
internal sealed class TomlTable(SourcePosition position, TomlTableDefinition definition) : TomlValue(position)
{
    private readonly OrderedDictionary<string, TomlMember> members = new(StringComparer.Ordinal);

    public IReadOnlyList<TomlMember> Members => members.Values;

    public override string KindName => "a table";

    /// <summary>How the table was defined. This decides what may be added to it.</summary>
    public TomlTableDefinition Definition { get; set; } = definition;

    public bool TryGet(string key, [NotNullWhen(true)] out TomlMember? member) => members.TryGetValue(key, out member);

    public void Add(string key, SourcePosition keyPosition, TomlValue value) =>
        members.Add(key, new TomlMember(key, keyPosition, value));
}

/// <summary>The ways to define a table.</summary>
internal enum TomlTableDefinition
{
    /// <summary>
    /// So far, the table has appeared only as the parent in a header, <c>[parent.child]</c>. A header of its own may still define it.
    /// </summary>
    Implicit,

    /// <summary>The table is defined by <c>[name]</c>, is an element of <c>[[name]]</c>, or is the root.</summary>
    Header,

    /// <summary>The table is the parent in a dotted key. Further dotted keys may extend it, but headers may not.</summary>
    DottedKey,

    /// <summary>The table is written as <c>{ … }</c>. It is complete, and nothing can be added.</summary>
    Inline,
}
