using System.Buffers.Binary;
using Keva.Raft.Log;

namespace Keva.Raft.History;

/// <summary>Entries that are known to have one term. The term may have further entries before and after them.</summary>
/// <param name="Identity">The number that the term's leader has put into its first entry; 0 if it is unknown.</param>
internal readonly record struct TermSpan(Term Term, LogIndex First, LogIndex Last, ulong Identity);

/// <summary>
/// The recent terms of a log, including those of trimmed entries. If a server runs on an old copy of its data, a term can get a second
/// leader, and index and term no longer identify an entry. The term's identity tells these leaders apart. There may be gaps between the
/// spans, because older releases record no terms. An instance never changes.
/// </summary>
internal sealed class TermHistory : IEquatable<TermHistory>
{
    public const int MaxTerms = 256;

    private const int BytesPerSpan = 4 * sizeof(long);

    // Terms and indexes ascend.
    private readonly TermSpan[] spans;

    private TermHistory(ReadOnlySpan<TermSpan> spans) => this.spans = spans[Math.Max(0, spans.Length - MaxTerms)..].ToArray();

    public static TermHistory Empty { get; } = new([]);

    public Term LastTerm => spans is [.., var last] ? last.Term : Term.Zero;

    /// <summary>The entry with which a leader begins its term. Older releases ignore the payload.</summary>
    public static LogEntry FirstEntry(EntryId id, ulong identity)
    {
        var payload = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(payload, identity);
        return new LogEntry(id.Index, id.Term, EntryKind.NoOperation, payload);
    }

    /// <summary>Returns null unless the bytes come from <see cref="Encode"/>.</summary>
    public static TermHistory? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % BytesPerSpan != 0 || bytes.Length > MaxTerms * BytesPerSpan)
        {
            return null;
        }

        var decoded = new List<TermSpan>();
        for (var previous = default(TermSpan); !bytes.IsEmpty; bytes = bytes[BytesPerSpan..])
        {
            var span = new TermSpan(
                new Term(BinaryPrimitives.ReadInt64LittleEndian(bytes)),
                new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[8..])),
                new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(bytes[16..])),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]));
            if (span.Term <= previous.Term || span.First <= previous.Last || span.Last < span.First)
            {
                return null;
            }

            decoded.Add(previous = span);
        }

        return new TermHistory([.. decoded]);
    }

    /// <summary>For each span: term, first index, last index and identity, each in 8 bytes, little endian.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[spans.Length * BytesPerSpan];
        var rest = bytes.AsSpan();
        foreach (var span in spans)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, span.Term.Value);
            BinaryPrimitives.WriteInt64LittleEndian(rest[8..], span.First.Value);
            BinaryPrimitives.WriteInt64LittleEndian(rest[16..], span.Last.Value);
            BinaryPrimitives.WriteUInt64LittleEndian(rest[24..], span.Identity);
            rest = rest[BytesPerSpan..];
        }

        return bytes;
    }

    /// <summary>Returns the terms of this history if it ends with <paramref name="last"/>. That may shorten or extend it.</summary>
    public TermHistory Through(EntryId last)
    {
        var kept = spans.AsSpan(0, spans.Count(span => span.First <= last.Index));
        var alone = new TermSpan(last.Term, last.Index, last.Index, Identity: 0);
        return kept switch
        {
            _ when last.Term == Term.Zero => Empty,
            [.. var earlier, var final] when final.Term == last.Term => new TermHistory([.. earlier, final with { Last = last.Index }]),
            [.., var final] when final.Term < last.Term && final.Last < last.Index => new TermHistory([.. kept, alone]),
            _ => new TermHistory([alone]),
        };
    }

    /// <summary>Adds the term that begins with <paramref name="first"/>, directly after <paramref name="previous"/>.</summary>
    public TermHistory Begin(EntryId previous, in LogEntry first)
    {
        var identity = first is { Kind: EntryKind.NoOperation, Payload.Length: sizeof(ulong) }
            ? BinaryPrimitives.ReadUInt64LittleEndian(first.Payload.Span)
            : 0;
        return new TermHistory([.. Through(previous).spans, new TermSpan(first.Term, first.Index, first.Index, identity)]);
    }

    /// <summary>Returns 0 if the identity is unknown.</summary>
    public ulong IdentityOf(Term term) => Array.Find(spans, span => span.Term == term).Identity;

    /// <summary>Returns null if the term is unknown.</summary>
    public Term? TermAt(LogIndex index) =>
        spans.Where(span => span.First <= index && index <= span.Last).Select(span => (Term?)span.Term).FirstOrDefault();

    /// <summary>Whether the entry is certainly no part of this history, because terms never decrease along a log.</summary>
    public bool Excludes(EntryId id) =>
        spans.Any(span => (id.Index >= span.First && id.Term < span.Term) || (id.Index <= span.Last && id.Term > span.Term));

    /// <summary>Whether a term has had different leaders in the two histories. An unknown identity proves nothing.</summary>
    public bool ConflictsWith(TermHistory other) =>
        spans.Any(span => span.Identity != 0 && other.IdentityOf(span.Term) is not 0 and var identity && identity != span.Identity);

    public bool Equals(TermHistory? other) => other is not null && spans.AsSpan().SequenceEqual(other.spans);

    public override bool Equals(object? obj) => Equals(obj as TermHistory);

    public override int GetHashCode() => spans.LastOrDefault().GetHashCode();
}
