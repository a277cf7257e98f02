using System.Buffers.Binary;
using Keva.Store.Commands;
using Keva.Store.Idempotency;
using Keva.Store.Layouts;

namespace Keva.Store.Rounds;

/// <summary>
/// The format of rounds, in the log and in the state. The fields are those of a <see cref="FieldWriter"/>, in the order in which this class
/// writes them. Decoding returns null for malformed input.
/// </summary>
internal static class RoundCodec
{
    private const int SessionSize = 16;

    // A vote ends with 0 if its group takes no idempotency record, with 1 if it takes all, or with this number and a list of keys.
    private const int TakesListedAnswers = 2;

    private enum Kind
    {
        Prepare = 1,
        Decide = 2,
        Abort = 3,
        Resolve = 4,
        Sweep = 5,
    }

    public static byte[] Encode(RoundCommand command)
    {
        var writer = new FieldWriter();
        return (command switch
        {
            RoundCommand.Prepare prepare =>
                writer.Begin(Kind.Prepare).Number(prepare.Round).Number(prepare.MaxBytes).List(prepare.Shares, writer.Transaction),
            RoundCommand.Decide decide => writer.Begin(Kind.Decide).Number(decide.Round).Number(decide.MaxBytes)
                .List(decide.Votes, one => writer.Number(one.Group).Vote(one.Vote))
                .List(decide.Transactions, writer.Transaction)
                .List(decide.Expired, writer.Session)
                .List(decide.Silent, writer.Text),
            RoundCommand.Abort abort => writer.Begin(Kind.Abort).Number(abort.Round),
            RoundCommand.Resolve resolve => writer.Begin(Kind.Resolve).Counter(resolve.Counter)
                .List<Decision>(resolve.Decision is { } one ? [one] : [], writer.Decision),
            _ => writer.Begin(Kind.Sweep).List(((RoundCommand.Sweep)command).Sessions, writer.Session),
        }).ToArray();
    }

    public static RoundCommand? Decode(ReadOnlyMemory<byte> bytes) => Whole<RoundCommand?>(bytes, reader => (Kind)reader.Count() switch
    {
        Kind.Prepare => new RoundCommand.Prepare(reader.Number(), reader.Count(), reader.All(reader.Transaction)),
        Kind.Decide => new RoundCommand.Decide(
            reader.Number(),
            reader.Count(),
            reader.All(() => new GroupVote((uint)reader.Number(uint.MaxValue), reader.Vote())),
            reader.All(reader.Transaction))
        {
            Expired = reader.All(reader.Session),
            Silent = reader.All(reader.Name),
        },
        Kind.Abort => new RoundCommand.Abort(reader.Number()),
        Kind.Resolve => new RoundCommand.Resolve(reader.Counter(), reader.List(1, reader.Decision).FirstOrDefault()),
        Kind.Sweep => new RoundCommand.Sweep(reader.All(reader.Session)),
        _ => null,
    });

    public static byte[] Encode(Vote vote) => new FieldWriter().Vote(vote).ToArray();

    public static Vote? DecodeVote(ReadOnlyMemory<byte> bytes) => Whole(bytes, Vote);

    public static byte[] Encode(Hold hold) => new FieldWriter().Hold(hold).ToArray();

    public static Hold? DecodeHold(ReadOnlyMemory<byte> bytes) => Whole(bytes, Hold);

    public static byte[] Encode(Decision decision) => new FieldWriter().Decision(decision).ToArray();

    public static Decision? DecodeDecision(ReadOnlyMemory<byte> bytes) => Whole(bytes, Decision);

    public static byte[] Encode(RoundCounter counter) => new FieldWriter().Counter(counter).ToArray();

    public static RoundCounter? DecodeCounter(ReadOnlyMemory<byte> bytes) => Whole<RoundCounter?>(bytes, reader => reader.Counter());

    public static byte[] EncodeGroups(IReadOnlyList<string> names)
    {
        var writer = new FieldWriter();
        return writer.List(names, writer.Text).ToArray();
    }

    public static IReadOnlyList<string>? DecodeGroups(ReadOnlyMemory<byte> bytes) => Whole(bytes, reader => reader.All(reader.Name));

    public static FieldWriter Session(this FieldWriter writer, UInt128 session)
    {
        Span<byte> bytes = stackalloc byte[SessionSize];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, session);
        return writer.Bytes(bytes);
    }

    public static UInt128 Session(this FieldReader reader) =>
        reader.Require(BinaryPrimitives.TryReadUInt128LittleEndian(reader.Bytes(SessionSize).Span, out var id)) ? id : UInt128.Zero;

    private static T? Whole<T>(ReadOnlyMemory<byte> bytes, Func<FieldReader, T> read)
    {
        var reader = new FieldReader(bytes);
        var result = read(reader);
        return reader.IsComplete ? result : default;
    }

    private static List<T> All<T>(this FieldReader reader, Func<T> read) => reader.List(int.MaxValue, read);

    private static FieldWriter Begin(this FieldWriter writer, Kind kind) => writer.Number((long)kind);

    private static FieldWriter Counter(this FieldWriter writer, RoundCounter counter) =>
        writer.Number(counter.Open).Number(counter.RecoveredAt);

    private static RoundCounter Counter(this FieldReader reader) => new(reader.Number(), reader.Number());

    private static FieldWriter Key(this FieldWriter writer, ReadOnlyMemory<byte> key) => writer.Bytes(key.Span);

    private static ReadOnlyMemory<byte> Key(this FieldReader reader) =>
        reader.Bytes() is var key && reader.Require(!key.IsEmpty) ? key : SystemKeys.Rounds;

    // The form in which a single group logs the transaction, so that a retry has the same hash on either path.
    private static FieldWriter Transaction(this FieldWriter writer, Transaction transaction) =>
        writer.Bytes((transaction with { IsKeptInBrief = true }).Encode(default));

    private static Transaction Transaction(this FieldReader reader)
    {
        var transaction = CommandCodec.TryReadCommand(reader.Bytes(), out var command) ? command as Transaction : null;
        var isOfClient = transaction?.Then.Concat(transaction.Else).All(step => step.Kind is <= StepKind.First or StepKind.Increment);
        return reader.Require(isOfClient == true) ? transaction! : new Transaction([], [], []);
    }

    private static FieldWriter Hold(this FieldWriter writer, Hold hold) =>
        writer.Number(hold.Round).Number(hold.Revision).List(hold.Keys, writer.Key).List(hold.Prefixes, writer.Key);

    private static Hold Hold(this FieldReader reader) =>
        new(reader.Number(), reader.Number(), reader.All(reader.Key), reader.All(reader.Key));

    private static FieldWriter Vote(this FieldWriter writer, Vote vote) => writer
        .Hold(vote.Hold)
        .List(vote.Records, writer.Record)
        .List(vote.Counts, one => writer.Key(one.Key).Number(one.Count))
        .TakenAnswers(vote);

    private static FieldWriter TakenAnswers(this FieldWriter writer, Vote vote) => vote.InReserve.Count > 0
        ? writer.Number(TakesListedAnswers).List(vote.InReserve, writer.Key)
        : writer.Number(vote.TakesAnswers ? 1 : 0);

    private static Vote Vote(this FieldReader reader)
    {
        var (hold, records) = (reader.Hold(), reader.All(reader.Record));
        var counts = reader.All(() => new KeyCount(reader.Key(), reader.Count()));
        var taken = reader.Number(TakesListedAnswers);
        var vote = new Vote(hold, records, counts, taken == 1) { InReserve = taken == TakesListedAnswers ? reader.All(reader.Key) : [] };
        reader.Require(taken != TakesListedAnswers || vote.InReserve.Count > 0);
        reader.Require(vote.Records.All(record => !record.IsNone
            && record.ModRevision <= vote.Hold.Revision
            && (!SystemKeys.Contains(record.KeySpan) || SystemKeys.IsAnswer(record.KeySpan))));
        return vote;
    }

    private static FieldWriter Decision(this FieldWriter writer, Decision decision) =>
        writer.Number(decision.PreparedAt).Number(decision.Revision).List(decision.Commits, writer.Commit);

    private static Decision Decision(this FieldReader reader)
    {
        var decision = new Decision(reader.Number(), reader.Number(), reader.All(reader.Commit));
        long[] revisions = [decision.PreparedAt + 1, .. decision.Commits.Select(commit => commit.Revision), decision.Revision];
        reader.Require(revisions.Order().SequenceEqual(revisions));
        return decision;
    }

    private static FieldWriter Commit(this FieldWriter writer, Commit commit) => writer
        .Number(commit.Revision)
        .Transaction(commit.Writes)
        .List<KeyValueRecord>(commit.Answer.IsNone ? [] : [commit.Answer], writer.Record);

    private static Commit Commit(this FieldReader reader)
    {
        var commit = new Commit(reader.Number(), reader.Transaction(), reader.List(1, reader.Record).FirstOrDefault());
        var answer = commit.Answer;
        reader.Require(answer.IsNone || (SystemKeys.IsAnswer(answer.KeySpan) && !KeptAnswers.RoutingKeyOf(answer).IsEmpty));
        return commit;
    }
}
