using Keva.Node.Base.Text;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Transport.Codec;

/// <summary>
/// Converts the numbers of one message into the types of the Raft core, and remembers the first problem. The caller builds its message from
/// the results, and drops the message if <see cref="Problem"/> is not null.
/// </summary>
internal struct FieldChecks
{
    /// <summary>
    /// The largest number that is accepted. No real index or term gets this high, and up to this limit the Raft core can add numbers
    /// without overflow.
    /// </summary>
    public const long MaxNumber = 1L << 62;

    public string? Problem { get; private set; }

    public void Require(bool condition, string problem)
    {
        if (!condition)
        {
            Problem ??= problem;
        }
    }

    /// <summary>Checks that a string that will be shown to people is printable and not too long.</summary>
    public void Text(string text, string name, int maxBytes) => Problem ??= PrintableText.Validate(text, name, maxBytes);

    /// <summary>Checks a number that must not be negative.</summary>
    public long Number(long value, string name)
    {
        if (value is < 0 or > MaxNumber)
        {
            Problem ??= $"{name} is out of range: {value}";
        }

        return value;
    }

    /// <summary>Checks that a duration is at most a day. No valid message contains a longer duration.</summary>
    public TimeSpan Duration(long microseconds, string name)
    {
        if (microseconds is < 0 or > 24 * 3600 * 1_000_000L)
        {
            Problem ??= $"{name} is out of range: {microseconds}";
            return TimeSpan.Zero;
        }

        return TimeSpan.FromMicroseconds(microseconds);
    }

    /// <summary>Checks the reading of a revision clock. The clock must be able to run on from there.</summary>
    public long Reading(long value)
    {
        Require(value is >= 0 and <= AdvanceCommand.MaxRevision / 2, "no store has this revision");
        return value;
    }

    public LogIndex Index(long value, string name) => new(Number(value, name));

    /// <summary>Checks the term of a message whose sender must have taken part in an election. Such terms begin at 1.</summary>
    public Term PositiveTerm(long value)
    {
        Require(value != 0, "the term is missing");
        return new Term(Number(value, "the term"));
    }

    /// <summary>
    /// Checks the id of an entry in the sender's log. <paramref name="term"/> is the sender's current term. Index 0 and term 0 stand for
    /// the position before the first entry.
    /// </summary>
    public EntryId Entry(long index, long entryTerm, Term term, string name)
    {
        var id = new EntryId(Index(index, name), new Term(Number(entryTerm, name)));
        if ((index == 0) != (entryTerm == 0))
        {
            Problem ??= $"{name} has only one of index and term";
        }

        if (id.Term > term)
        {
            Problem ??= $"{name} is of a later term than the message";
        }

        return id;
    }

    public StateHashMark StateHash(long index, ulong high, ulong low)
    {
        var mark = new StateHashMark(Index(index, "the state hash's index"), new UInt128(high, low));
        Require(index != 0 || mark == StateHashMark.None, "there is a state hash without an index");
        return mark;
    }

    public ClusterConfiguration Configuration(ReadOnlySpan<byte> bytes)
    {
        Require(
            ClusterConfigurationCodec.TryDecode(bytes, out var configuration) && !configuration.Members.IsEmpty,
            "the cluster configuration is missing or malformed");
        return configuration;
    }
}
