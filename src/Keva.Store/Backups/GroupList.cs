using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Store.Backups;

/// <summary>A space or a part in a <see cref="GroupList"/>.</summary>
/// <param name="Start">The entry after which the group's own log begins.</param>
/// <param name="IsInUse">False if the group's keys have left it.</param>
internal sealed record ListedGroup(string Name, GroupPosition Start, bool HasManyReplicas, bool IsInUse);

/// <summary>What the description of a backup needs from the table of spaces. Unlike that table, it stays the same during a move.</summary>
/// <param name="Wanted">A layout in which all keys are where the rules want them; null if the cluster has never moved keys.</param>
internal sealed record GroupList(IReadOnlyList<ListedGroup> Groups, Layout? Wanted)
{
    private const int MaxGroups = 4096;

    /// <param name="table">The table of group 0.</param>
    public static GroupList Of(SpaceTable table)
    {
        var used = table.Layout.Groups.ToHashSet(StringComparer.Ordinal);
        var groups = table.All.Select(space => new ListedGroup(
            space.Name,
            new GroupPosition(space.Group, space.Start.Index, space.Start.Term),
            space.HasManyReplicas,
            IsInUse: used.Contains(space.Name)));
        return new GroupList([.. groups], table.StoredLayout is { Rules: var rules } ? new Layout(1, rules.Map, rules) : null);
    }

    /// <summary>Returns null for malformed input.</summary>
    public static GroupList? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var groups = reader.List(MaxGroups, () => new ListedGroup(
            reader.Text(LayoutRules.MaxPrefixBytes), GroupPosition.Read(reader), reader.Count(1) == 1, reader.Count(1) == 1));
        var encoded = reader.Bytes();
        var wanted = encoded.IsEmpty ? null : LayoutCodec.DecodeRecord(encoded)?.Layout;
        return reader.IsComplete && (wanted is not null || encoded.IsEmpty) ? new GroupList(groups, wanted) : null;
    }

    public byte[] Encode()
    {
        var writer = new FieldWriter();
        writer.List(Groups, one => one.Start.Write(writer.Text(one.Name)).Number(one.HasManyReplicas ? 1 : 0).Number(one.IsInUse ? 1 : 0));
        return writer.Bytes(Wanted is null ? [] : LayoutCodec.Encode(RaftGroup.MainName, Wanted)).ToArray();
    }
}
