using Keva.Store.Rounds;
using Keva.Store.Snapshots;
using Keva.Store.Spaces;

namespace Keva.Store.Layouts;

/// <summary>
/// The format of layouts and of their changes, in the log and in the state. The fields are those of a <see cref="FieldWriter"/>, in the
/// order in which this class writes them. Decoding returns null for malformed input.
/// </summary>
internal static class LayoutCodec
{
    public const int MaxObstacleBytes = 2048;

    // Each rule, and the front of each unfinished move, adds at most two ranges.
    public const int MaxRanges = 8 * LayoutRules.MaxCount;

    private enum Kind
    {
        Plan = 1,
        Replace = 2,
        Reopen = 3,
        Delete = 4,
        Adopt = 5,
        Survey = 6,
        Read = 7,
        Install = 8,
        ReplaceWithSessions = 9,
    }

    /// <summary>The value of a group's record of the layout (<see cref="SystemKeys.Layout"/>).</summary>
    public static byte[] Encode(string group, Layout layout) => new FieldWriter().Text(group).Layout(layout).ToArray();

    public static (string Group, Layout Layout)? DecodeRecord(ReadOnlyMemory<byte> value)
    {
        var reader = new FieldReader(value);
        var record = (reader.Name(), reader.Layout());
        return reader.IsComplete ? record : null;
    }

    public static byte[] Encode(HomeRange range) => new FieldWriter().Range(range).ToArray();

    public static HomeRange? DecodeRange(ReadOnlyMemory<byte> bytes) =>
        new FieldReader(bytes) is var reader && reader.Range() is var range && reader.IsComplete ? range : null;

    public static byte[] Encode(LayoutChange change)
    {
        var writer = new FieldWriter();
        return (change switch
        {
            LayoutChange.Plan plan => writer.Begin(Kind.Plan).Rules(plan.Expected).Rules(plan.Wanted)
                .List(plan.Groups, group => writer.Text(group.Name).Bytes(group.Configuration.Span))
                .Number(plan.Replicas).Number(plan.KeysToMove).Number(plan.ChangesParts ? 1 : 0),
            LayoutChange.Replace { Sessions: { } moved } replace => writer.Begin(Kind.ReplaceWithSessions)
                .Number(replace.Expected).Layout(replace.Next)
                .List(moved, one => writer.Text(one.Group).List(one.Sessions, writer.Session)),
            LayoutChange.Replace replace => writer.Begin(Kind.Replace).Number(replace.Expected).Layout(replace.Next),
            LayoutChange.Delete delete => writer.Begin(Kind.Delete).Range(delete.Range),
            LayoutChange.Survey survey =>
                writer.Begin(Kind.Survey, survey).Interval(survey.Keys).Number(survey.MaxKeys).Number(survey.MaxBytes),
            LayoutChange.Read read => writer.Begin(Kind.Read, read).Bytes(read.After.Span).Number(read.MaxBytes),
            LayoutChange.Install install =>
                writer.Begin(Kind.Install, install).Number(install.ClosedAt).List(install.Records, writer.Record),
            LayoutChange.Adopt adopt => writer.Begin(Kind.Adopt, adopt),
            _ => writer.Begin(Kind.Reopen),
        }).ToArray();
    }

    /// <summary>Returns <see cref="LayoutChange.Install.ClosedAt"/>; null for any other kind of change. Reads no records.</summary>
    public static long? ClosingRevisionOf(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        return (Kind)reader.Count() == Kind.Install ? (reader.Name(), reader.Layout(), Revision: reader.Number()).Revision : null;
    }

    /// <summary>Whether the change is a <see cref="LayoutChange.Plan"/>. Reads only the change's first field.</summary>
    public static bool IsPlan(ReadOnlyMemory<byte> bytes) => (Kind)new FieldReader(bytes).Count() == Kind.Plan;

    public static LayoutChange? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        LayoutChange? change = (Kind)reader.Count() switch
        {
            Kind.Plan => new LayoutChange.Plan(
                reader.Rules(),
                reader.Rules(),
                [.. reader.List(LayoutRules.MaxCount, () => new NewGroup(reader.Name(), reader.Bytes()))],
                reader.Count(Space.ManyReplicas),
                reader.Number())
            {
                ChangesParts = reader.Number(1) == 1,
            },
            Kind.Replace => new LayoutChange.Replace(reader.Number(), reader.Layout()),
            Kind.ReplaceWithSessions => new LayoutChange.Replace(reader.Number(), reader.Layout())
            {
                Sessions = reader.List(int.MaxValue, () => new MovedSessions(reader.Name(), reader.List(int.MaxValue, reader.Session))),
            },
            Kind.Reopen => new LayoutChange.Reopen(),
            Kind.Delete => new LayoutChange.Delete(reader.Range()),
            Kind.Adopt => new LayoutChange.Adopt(reader.Name(), reader.Layout()),
            Kind.Survey => new LayoutChange.Survey(reader.Name(), reader.Layout(), reader.Interval(), reader.Count(), reader.Count()),
            Kind.Read => new LayoutChange.Read(reader.Name(), reader.Layout(), reader.Bytes(), reader.Count()),
            Kind.Install =>
                new LayoutChange.Install(reader.Name(), reader.Layout(), reader.Number(), reader.List(int.MaxValue, reader.Record)),
            _ => null,
        };
        return reader.IsComplete ? change : null;
    }

    private static FieldWriter Begin(this FieldWriter writer, Kind kind) => writer.Number((long)kind);

    private static FieldWriter Begin(this FieldWriter writer, Kind kind, LayoutChange.Adopt change) =>
        writer.Begin(kind).Text(change.Group).Layout(change.Layout);

    public static string Name(this FieldReader reader) => reader.Text(LayoutRules.MaxPrefixBytes);

    private static FieldWriter Layout(this FieldWriter writer, Layout layout) => writer
        .Number(layout.Number)
        .List(layout.Homes.Ranges, writer.Range)
        .Rules(layout.Rules)
        .List<Slice>(layout.Slice is { } one ? [one] : [], slice => writer.Interval(slice.Keys).Home(slice.From).Home(slice.To))
        .Text(layout.Obstacle)
        .Number(layout.KeysMoved)
        .Number(layout.KeysToMove)
        .Number(layout.IsInDoubt ? 1 : 0);

    private static Layout Layout(this FieldReader reader) => new(reader.Number(), reader.Homes(), reader.Rules())
    {
        Slice = reader.List(1, () => new Slice(reader.Interval(), reader.Home(), reader.Home())).FirstOrDefault(),
        Obstacle = reader.Text(MaxObstacleBytes),
        KeysMoved = reader.Number(),
        KeysToMove = reader.Number(),
        IsInDoubt = reader.Number(1) == 1,
    };

    private static HomeMap Homes(this FieldReader reader)
    {
        var ranges = reader.List(MaxRanges, reader.Range);
        var coversAll = ranges is [{ Keys.Start.IsEmpty: true }, ..] && ranges[^1].Keys.End.Span is [byte.MaxValue]
            && ranges.Zip(ranges.Skip(1)).All(pair => pair.First.Keys.End.Span.SequenceEqual(pair.Second.Keys.Start.Span));
        return reader.Require(coversAll) ? HomeMap.Of(ranges) : HomeMap.AllInMain;
    }

    private static FieldWriter Rules(this FieldWriter writer, LayoutRules rules) =>
        writer.List(rules.All, rule => writer.Text(rule.Prefix).Home(rule.Home));

    // Creating a space adds a rule, so a layout may have more rules than a plan allows.
    private static LayoutRules Rules(this FieldReader reader) =>
        new(reader.List(2 * LayoutRules.MaxCount, () => new LayoutRule(reader.Name(), reader.Home())));

    private static FieldWriter Range(this FieldWriter writer, HomeRange range) => writer.Interval(range.Keys).Home(range.Home);

    private static HomeRange Range(this FieldReader reader) => new(reader.Interval(), reader.Home());

    private static FieldWriter Home(this FieldWriter writer, Home home) =>
        writer.Text(home.Group).Number(home.Parts).Text(home.Together).Number(home.StemStart);

    private static Home Home(this FieldReader reader) => new(
        reader.Name(),
        reader.Count(Layouts.Home.MaxParts),
        reader.Text(Layouts.Home.MaxTogetherBytes),
        reader.Count(LayoutRules.MaxPrefixBytes));

    public static FieldWriter Record(this FieldWriter writer, KeyValueRecord record)
    {
        var bytes = new byte[SnapshotChunkCodec.RecordOverhead + record.ContentSize];
        SnapshotChunkCodec.WriteRecord(bytes, record.View);
        return writer.Bytes(bytes);
    }

    public static KeyValueRecord Record(this FieldReader reader)
    {
        var bytes = reader.Bytes().Span;
        return reader.Require(SnapshotChunkCodec.TryReadRecord(ref bytes, out var view) && bytes.IsEmpty)
            ? KeyValueRecord.Create(view)
            : default;
    }
}
