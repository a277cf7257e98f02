using System.Collections.Immutable;
using Google.Protobuf;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Remoting.Codec;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Spaces;

/// <summary>
/// Encodes the client requests that a node forwards to a member of a space, and the answers to these requests (<c>requests.proto</c>).
/// Decoding returns null for any input that a node of this release would not have encoded.
/// </summary>
internal static class SpaceRequests
{
    private const uint Write = 1;
    private const uint Read = 2;
    private const uint ReadSeveral = 3;
    private const uint List = 4;
    private const uint Status = 5;
    private const uint OpenSnapshot = 6;
    private const uint KeepSnapshot = 7;
    private const uint ReadSnapshot = 8;
    private const uint CloseSnapshot = 9;
    private const uint ReadChanges = 10;
    private const uint EndChanges = 11;
    private const uint Describe = 12;

    // The answer to a read contains this placeholder instead of the key, because the asking node already knows the key. The placeholder is
    // not empty, because a non-empty key in the answer means "found".
    private static readonly ReadOnlyMemory<byte> Found = new byte[1];

    /// <summary>The answer of a node that has no serving replica. The receiver then asks another member.</summary>
    public static readonly byte[] NotServed = EncodeAnswer(
        new SeveralOutcome(
            new KevaFailure(KevaError.Joining, "this node has no replica of the space yet; nothing was done, ask another node"), [], 0),
        now: default);

    /// <param name="request">A message for a gateway, such as <see cref="ClientRead"/>.</param>
    public static byte[] Encode(object request) => (request switch
    {
        ClientWrite write => new Wire.Request
        {
            Kind = Write,
            Command = Bytes(write.Command.Encode(default)),
            LeaderOnly = write.Routing == WriteRouting.LeaderOnly,
        },
        ClientRead read => new Wire.Request { Kind = Read, Keys = { Bytes(read.Key) }, Consistency = (uint)read.Consistency },
        ClientReadSeveral read => new Wire.Request { Kind = ReadSeveral, Keys = { read.Keys.Select(Bytes) } },
        ClientListing { Range: var range } listing => new Wire.Request
        {
            Kind = List,
            Keys = { Bytes(range.Prefix), Bytes(range.After), Bytes(range.Delimiter) },
            Consistency = (uint)listing.Consistency,
            Limit = (uint)Math.Clamp(range.Limit, 1, KeyRange.MaxLimit),
            WithValues = range.WithValues,
        },
        AskSpaceStatus => new Wire.Request { Kind = Status },
        DescribeReplica => new Wire.Request { Kind = Describe },
        OpenSpaceSnapshot => new Wire.Request { Kind = OpenSnapshot },
        KeepSpaceSnapshot keep => new Wire.Request { Kind = KeepSnapshot, Snapshot = keep.Number },
        ReadSpaceSnapshot read => new Wire.Request { Kind = ReadSnapshot, Snapshot = read.Number, Chunk = read.Chunk },
        CloseSpaceSnapshot close => new Wire.Request { Kind = CloseSnapshot, Snapshot = close.Number },
        ReadWatch read => WatchCodec.Encode(read, ReadChanges),
        EndWatch end => new Wire.Request { Kind = EndChanges, Watch = end.Watch },
        _ => throw new ArgumentException($"{request.GetType().Name} is no request of a client", nameof(request)),
    }).ToByteArray();

    /// <summary>Whether this is a <see cref="DescribeReplica"/>. Cheaper than decoding a request that will only be refused.</summary>
    public static bool AsksForReplica(ReadOnlyMemory<byte> bytes) => bytes.Span.SequenceEqual(Encode(DescribeReplica.Instance));

    public static object? Decode(ReadOnlyMemory<byte> bytes)
    {
        if (Parse(Wire.Request.Parser, bytes) is not { Consistency: <= (uint)ReadConsistency.Stale } wire)
        {
            return null;
        }

        var consistency = (ReadConsistency)wire.Consistency;
        return wire.Kind switch
        {
            Write when CommandCodec.TryReadCommand(wire.Command.Memory, out var command) =>
                new ClientWrite(command, wire.LeaderOnly ? WriteRouting.LeaderOnly : WriteRouting.Forward),
            Read when wire.Keys is [{ IsEmpty: false } key] => new ClientRead(key.Memory, consistency),
            ReadSeveral when wire.Keys.All(key => !key.IsEmpty) => new ClientReadSeveral([.. wire.Keys.Select(key => key.Memory)]),
            Status => AskSpaceStatus.Instance,
            Describe => DescribeReplica.Instance,
            OpenSnapshot => OpenSpaceSnapshot.Instance,
            KeepSnapshot => new KeepSpaceSnapshot(wire.Snapshot),
            ReadSnapshot when wire.Chunk >= 0 => new ReadSpaceSnapshot(wire.Snapshot, wire.Chunk),
            CloseSnapshot => new CloseSpaceSnapshot(wire.Snapshot),
            ReadChanges => WatchCodec.Decode(wire),
            EndChanges => new EndWatch(wire.Watch),
            List when wire.Keys is [var prefix, var after, var delimiter] && wire.Limit is >= 1 and <= KeyRange.MaxLimit =>
                new ClientListing(
                    new KeyRange
                    {
                        Prefix = prefix.Memory,
                        After = after.Memory,
                        Delimiter = delimiter.Memory,
                        Limit = (int)wire.Limit,
                        WithValues = wire.WithValues,
                    },
                    consistency),
            _ => null,
        };
    }

    /// <param name="answer">What a gateway answers, such as <see cref="ReadOutcome"/>.</param>
    /// <param name="now">The time of day on this node.</param>
    /// <param name="most">The maximum size of an answer in bytes. A longer answer is replaced by an error.</param>
    public static byte[] EncodeShortAnswer(object answer, DateTimeOffset now, int most)
    {
        // Measure first: a short request can ask for the same long value many times.
        var whole = ToWire(answer, now);
        var fits = whole.Records.Sum(record => (long)record.Value.Length) <= most && whole.CalculateSize() <= most;
        return fits ? whole.ToByteArray() : new Wire.Answer
        {
            Failure = OfFailure(new KevaFailure(KevaError.AnswerTooLarge, answer is WriteOutcome
                ? "This request was carried out, but its answer is too large to pass from node to node. "
                    + "Read the keys again, fewer at a time."
                : "The answer is too large to pass from node to node. "
                    + "Read fewer keys at a time, or ask a node with a replica: GET /v1/spaces lists them.")),
        }.ToByteArray();
    }

    /// <param name="answer">What a gateway answers, such as <see cref="ReadOutcome"/>.</param>
    /// <param name="now">The time of day on this node.</param>
    public static byte[] EncodeAnswer(object answer, DateTimeOffset now) => ToWire(answer, now).ToByteArray();

    private static Wire.Answer ToWire(object answer, DateTimeOffset now) => answer switch
    {
        WriteOutcome write => OfWrite(write),
        ReadOutcome read => OfRead(read, now),
        SeveralOutcome read =>
            new Wire.Answer { Failure = OfFailure(read.Error), Revision = read.StoreRevision, Records = { read.Records.Select(OfRecord) } },
        ListOutcome list => OfList(list, now),
        SpaceStatus status => OfStatus(status),
        SpaceSnapshotState state => SnapshotAnswers.Encode(state, OfFailure(state.Error)),
        SpaceSnapshotChunk chunk => SnapshotAnswers.Encode(chunk, OfFailure(chunk.Error)),
        WatchPage page => WatchCodec.Encode(page, OfFailure(page.Error)),
        _ => throw new ArgumentException($"{answer.GetType().Name} is no answer to a client", nameof(answer)),
    };

    /// <param name="request">The request that is answered.</param>
    /// <param name="bytes">The answer.</param>
    /// <param name="now">The time of day on this node.</param>
    public static object? DecodeAnswer(object request, ReadOnlyMemory<byte> bytes, DateTimeOffset now)
    {
        const long MaxAge = long.MaxValue / TimeSpan.TicksPerMicrosecond;
        if (Parse(Wire.Answer.Parser, bytes) is not { Age: >= -MaxAge and <= MaxAge } wire
            || (wire.Failure is { } failed && !Enum.IsDefined((KevaError)failed.Error)))
        {
            return null;
        }

        var failure = wire.Failure is { } one
            ? new KevaFailure((KevaError)one.Error, one.Message, one.HasLimit ? one.Limit : null)
            {
                Revision = one.HasRevision ? one.Revision : null,
                Used = one.HasUsed ? one.Used : null,
            }
            : null;
        TimeSpan? age = wire.HasAge ? TimeSpan.FromMicroseconds(wire.Age) : null;
        var leader = new NodeId(wire.Leader);
        return request switch
        {
            ClientWrite => new WriteOutcome(failure, wire.Revision, wire.Held, wire.Previous.Memory)
            {
                Transaction = wire.IsTransaction ? ToTransaction(wire) : null,
                SpaceLeader = leader,
            },
            ClientRead read when wire.Records is [var found] =>
                new ReadOutcome(failure, true, found.Value.Memory, found.Changed, wire.Revision, read.Consistency, age)
                {
                    EndsAt = DateAfter(found.TimeLeft, now),
                    SpaceLeader = leader,
                },
            ClientRead read => new ReadOutcome(failure, false, default, 0, wire.Revision, read.Consistency, age) { SpaceLeader = leader },
            ClientReadSeveral read when failure is not null || wire.Records.Count == read.Keys.Count =>
                new SeveralOutcome(failure, [.. wire.Records.Select(ToRecord)], wire.Revision),
            ClientListing listing => ToList(wire, failure, age, listing.Consistency, now),
            OpenSpaceSnapshot or KeepSpaceSnapshot or CloseSpaceSnapshot => SnapshotAnswers.DecodeState(wire, failure),
            ReadSpaceSnapshot read => SnapshotAnswers.DecodeChunk(wire, failure, read.Chunk),
            ReadWatch => WatchCodec.DecodePage(wire, failure),
            AskSpaceStatus or DescribeReplica when failure is not null => SpaceStatus.Unknown(failure),
            AskSpaceStatus or DescribeReplica
                when wire.Status is { BrokenLinks.Count: var ends, LastIndex: >= 0, LastTerm: >= 0 } status && ends % 2 == 0 =>
                ToStatus(status),
            _ => null,
        };
    }

    private static T? Parse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return TailField.HasWholeFields(bytes.Span) ? parser.ParseFrom(bytes.Span) : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static Wire.Answer OfRead(ReadOutcome read, DateTimeOffset now)
    {
        var answer = new Wire.Answer { Failure = OfFailure(read.Error), Revision = read.StoreRevision, Leader = read.SpaceLeader.Value };
        if (read.Found)
        {
            answer.Records.Add(new Wire.Record
            {
                Key = Bytes(Found),
                Value = Bytes(read.Value),
                Changed = read.ModRevision,
                TimeLeft = LeftUntil(read.EndsAt, now),
            });
        }

        SetAge(answer, read.Age);
        return answer;
    }

    private static void SetAge(Wire.Answer answer, TimeSpan? age)
    {
        if (age is { } known)
        {
            answer.Age = (long)known.TotalMicroseconds;
        }
    }

    private static Wire.Answer OfWrite(WriteOutcome write)
    {
        var answer = new Wire.Answer
        {
            Failure = OfFailure(write.Error),
            Revision = write.Revision,
            Held = write.Existed,
            Previous = Bytes(write.Previous),
            Leader = write.SpaceLeader.Value,
        };
        if (write.Transaction is { } transaction)
        {
            answer.IsTransaction = true;
            answer.Held = transaction.Succeeded;
            answer.Deleted = transaction.Deleted;
            answer.LacksValues = transaction.LacksValues;
            answer.Records.AddRange(transaction.Steps.Select(OfRecord));
        }

        return answer;
    }

    private static TransactionResult ToTransaction(Wire.Answer wire) =>
        new(wire.Held, [.. wire.Records.Select(ToRecord)], wire.Deleted) { LacksValues = wire.LacksValues };

    private static Wire.Answer OfList(ListOutcome list, DateTimeOffset now)
    {
        var answer = new Wire.Answer
        {
            Failure = OfFailure(list.Error),
            Revision = list.StoreRevision,
            Prefixes = { list.Prefixes.Select(Bytes) },
            Records =
            {
                list.Keys.Select(key => new Wire.Record
                {
                    Key = Bytes(key.Key),
                    Value = Bytes(key.Value),
                    Size = key.ValueLength,
                    Changed = key.ModRevision,
                    Created = key.CreateRevision,
                    Version = key.Version,
                    TimeLeft = LeftUntil(key.EndsAt, now),
                }),
            },
        };
        SetAge(answer, list.Age);
        if (list.Next is { } next)
        {
            answer.Next = Bytes(next);
        }

        return answer;
    }

    private static ListOutcome ToList(Wire.Answer wire, KevaFailure? failure, TimeSpan? age, ReadConsistency served, DateTimeOffset now) =>
        new()
        {
            Error = failure,
            StoreRevision = wire.Revision,
            Served = served,
            Age = age,
            Next = wire.HasNext ? wire.Next.Memory : (ReadOnlyMemory<byte>?)null,
            Prefixes = [.. wire.Prefixes.Select(prefix => prefix.Memory)],
            Keys =
            [
                .. wire.Records.Select(record => new ListedKey
                {
                    Key = record.Key.Memory,
                    Value = record.Value.Memory,
                    ValueLength = record.Size,
                    ModRevision = record.Changed,
                    CreateRevision = record.Created,
                    Version = record.Version,
                    EndsAt = DateAfter(record.TimeLeft, now),
                }),
            ],
        };

    private static Wire.Answer OfStatus(SpaceStatus status) =>
        status.Error is { } error ? new Wire.Answer { Failure = OfFailure(error) } : new Wire.Answer
        {
            Status = new Wire.Status
            {
                Leader = status.Leader ?? "",
                Keys = status.Keys,
                Bytes = status.Bytes,
                Judge = status.Health.Judge.Value,
                LastIndex = status.LastEntry?.Index.Value ?? 0,
                LastTerm = status.LastEntry?.Term.Value ?? 0,
                BrokenLinks = { status.Health.BrokenLinks.SelectMany(link => (ulong[])[link.One.Value, link.Other.Value]) },
                Members =
                {
                    status.Health.Members.Select(member => new Wire.Member
                    {
                        Id = member.Id.Value,
                        Name = member.Name,
                        Address = member.Address,
                        Part = (uint)member.Part,
                        Standing = (uint)member.Standing,
                    }),
                },
            },
        };

    private static SpaceStatus ToStatus(Wire.Status wire)
    {
        var members = wire.Members.Select(member => new MemberHealth(
            new NodeId(member.Id), member.Name, member.Address, (VotingPart)member.Part, (MemberStanding)member.Standing));
        var links = wire.BrokenLinks.Chunk(2).Select(ends => BrokenLink.Between(new NodeId(ends[0]), new NodeId(ends[1])));
        var health = new ClusterHealth([.. members], [.. links], hasLeader: wire.Leader.Length > 0) { Judge = new NodeId(wire.Judge) };
        return new SpaceStatus(null, wire.Leader.Length > 0 ? wire.Leader : null, wire.Keys, wire.Bytes, health)
        {
            LastEntry = wire.LastIndex > 0 ? new EntryId(new LogIndex(wire.LastIndex), new Term(wire.LastTerm)) : null,
        };
    }

    private static Wire.Failure? OfFailure(KevaFailure? failure)
    {
        if (failure is null)
        {
            return null;
        }

        var wire = new Wire.Failure { Error = (uint)failure.Error, Message = failure.Message };
        if (failure.Limit is { } limit)
        {
            wire.Limit = limit;
        }

        if (failure.Used is { } used)
        {
            wire.Used = used;
        }

        if (failure.Revision is { } revision)
        {
            wire.Revision = revision;
        }

        return wire;
    }

    private static Wire.Record OfRecord(KeyValueRecord record) => record.IsNone
        ? new Wire.Record()
        : new Wire.Record
        {
            Key = Bytes(record.Key),
            Value = Bytes(record.KeptValue),
            Created = record.CreateRevision,
            Changed = record.ModRevision,
            Version = record.KeptVersion,
        };

    private static KeyValueRecord ToRecord(Wire.Record wire)
    {
        var view = new RecordView(wire.Key.Span, wire.Value.Span, wire.Created, wire.Changed, wire.Version);
        return view.IsWellFormed ? KeyValueRecord.Create(view) : default;
    }

    private static long LeftUntil(DateTimeOffset? end, DateTimeOffset now) =>
        end is { } date ? Math.Max(1, (long)(date - now).TotalMilliseconds) : 0;

    private static DateTimeOffset? DateAfter(long milliseconds, DateTimeOffset now) =>
        milliseconds > 0 && milliseconds < (DateTimeOffset.MaxValue - now).TotalMilliseconds ? now.AddMilliseconds(milliseconds) : null;

    // No copy: nobody changes the bytes of a request or of a record.
    private static ByteString Bytes(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
}
