namespace Keva.Node.Configuration.Toml;

/// <summary>
/// Enforces TOML's rules on where keys and tables may be defined (specification, sections Keys, Table, Inline Table, Array of Tables). Each
/// key and each table may be defined only once. Nothing can be added to inline tables and arrays. If dotted keys have defined a table, a
/// header cannot reopen that table.
/// </summary>
internal static class TomlDefinitions
{
    /// <summary>Handles <c>[key]</c>: finds or creates the table, which must not be defined yet.</summary>
    public static TomlTable OpenTable(TomlTable root, List<TomlKeySegment> key, SourcePosition position)
    {
        var parent = FindParent(root, key);
        var last = key[^1];
        if (!parent.TryGet(last.Name, out var existing))
        {
            var table = new TomlTable(position, TomlTableDefinition.Header);
            parent.Add(last.Name, last.Position, table);
            return table;
        }

        if (existing.Value is TomlTable { Definition: TomlTableDefinition.Implicit } implicitTable)
        {
            implicitTable.Definition = TomlTableDefinition.Header;
            return implicitTable;
        }

        throw DefinedBefore(key, key.Count, existing, "table");
    }

    /// <summary>Handles <c>[[key]]</c>: appends a table to the array. Creates the array if it does not exist.</summary>
    public static TomlTable OpenArrayElement(TomlTable root, List<TomlKeySegment> key, SourcePosition position)
    {
        var parent = FindParent(root, key);
        var last = key[^1];
        var element = new TomlTable(position, TomlTableDefinition.Header);
        if (!parent.TryGet(last.Name, out var existing))
        {
            parent.Add(last.Name, last.Position, new TomlArray(position, isOfTables: true, [element]));
            return element;
        }

        if (existing.Value is TomlArray { IsOfTables: true } known)
        {
            known.Add(element);
            return element;
        }

        throw DefinedBefore(key, key.Count, existing, "array of tables");
    }

    /// <summary>Handles <c>key = value</c> in <paramref name="table"/>.</summary>
    public static void Define(TomlTable table, List<TomlKeySegment> key, TomlValue value)
    {
        for (var i = 0; i < key.Count - 1; i++)
        {
            table = StepThroughDottedKey(table, key, i);
        }

        var last = key[^1];
        if (table.TryGet(last.Name, out var existing))
        {
            throw DefinedBefore(key, key.Count, existing, "key");
        }

        table.Add(last.Name, last.Position, value);
    }

    private static TomlTable StepThroughDottedKey(TomlTable table, List<TomlKeySegment> key, int part)
    {
        var (name, position) = key[part];
        if (!table.TryGet(name, out var existing))
        {
            var made = new TomlTable(position, TomlTableDefinition.DottedKey);
            table.Add(name, position, made);
            return made;
        }

        switch (existing.Value)
        {
            case TomlTable { Definition: TomlTableDefinition.DottedKey } dotted:
                return dotted;

            // This table exists only as a parent of other tables, so a dotted key may still define it.
            case TomlTable { Definition: TomlTableDefinition.Implicit } implicitTable:
                implicitTable.Definition = TomlTableDefinition.DottedKey;
                return implicitTable;

            default:
                throw CannotAdd(key, part, existing);
        }
    }

    /// <summary>
    /// Finds the parent of the table that a header names: for <c>[a.b.c]</c>, that is the table <c>a.b</c>. If the key passes through an
    /// array of tables, the search continues in the array's last element.
    /// </summary>
    private static TomlTable FindParent(TomlTable root, List<TomlKeySegment> key)
    {
        var table = root;
        for (var i = 0; i < key.Count - 1; i++)
        {
            var (name, position) = key[i];
            if (!table.TryGet(name, out var existing))
            {
                var made = new TomlTable(position, TomlTableDefinition.Implicit);
                table.Add(name, position, made);
                table = made;
                continue;
            }

            table = existing.Value switch
            {
                TomlTable inner when inner.Definition != TomlTableDefinition.Inline => inner,
                TomlArray { IsOfTables: true } array => (TomlTable)array.Items[^1],
                _ => throw CannotAdd(key, i, existing),
            };
        }

        return table;
    }

    private static ConfigurationSyntaxException DefinedBefore(List<TomlKeySegment> key, int parts, TomlMember existing, string what)
    {
        var name = Name(key, parts);
        return new ConfigurationSyntaxException(
            key[^1].Position,
            $"the {what} '{name}' cannot be defined here: "
            + $"in line {existing.KeyPosition.Line} it is already defined as {existing.Value.KindName}");
    }

    private static ConfigurationSyntaxException CannotAdd(List<TomlKeySegment> key, int part, TomlMember existing)
    {
        var kind = existing.Value is TomlTable { Definition: TomlTableDefinition.Inline } ? "an inline table" : existing.Value.KindName;
        return new ConfigurationSyntaxException(
            key[part].Position,
            $"nothing can be added to '{Name(key, part + 1)}' here: in line {existing.KeyPosition.Line} it is defined as {kind}");
    }

    private static string Name(List<TomlKeySegment> key, int parts) => string.Join('.', key.Take(parts).Select(part => part.Name));
}
