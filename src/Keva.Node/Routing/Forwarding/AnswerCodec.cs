using Google.Protobuf;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Converts the answers about keys and about a space's status to their form in <c>requests.proto</c>, and back.</summary>
internal static class AnswerCodec
{
    // The answer to a read contains this placeholder instead of the key, because the asking node already knows the key. The placeholder is
    // not empty, because a non-empty key in the answer means "found".
    private static readonly ReadOnlyMemory<byte> Found = new byte[1];

    public static KevaFailure? DecodeFailure(Wire.Answer wire) => wire.Failure is { } failure
        ? new KevaFailure((KevaError)failure.Error, failure.Message, failure.HasLimit ? failure.Limit : null)
        {
            Revision = failure.HasRevision ? failure.Revision : null,
            Used = failure.HasUsed ? failure.Used : null,
            Quota = failure.Quota.Length > 0 ? failure.Quota : null,
            Reason = failure.IsOverloaded ? ErrorReasons.Overloaded : null,
            Obstacle = failure switch
            {
                { IsHeld: true } => failure.IsElsewhere ? Obstacle.Held : Obstacle.StillHeld,
                _ => failure.IsElsewhere ? Obstacle.Moved : Obstacle.None,
            },
        }
        : null;

    public static WriteOutcome DecodeWrite(Wire.Answer wire) => new(DecodeFailure(wire), wire.Revision, wire.Held, wire.Previous.Memory)
    {
        Transaction = wire.IsTransaction ? DecodeTransaction(wire) : null,
        SpaceLeader = new NodeId(wire.Leader),
    };

    public static ReadOutcome DecodeRead(ClientRead read, Wire.Answer wire, DateTimeOffset now)
    {
        var missing = new ReadOutcome(DecodeFailure(wire), false, default, 0, wire.Revision, read.Consistency, AgeIn(wire))
        {
            SpaceLeader = new NodeId(wire.Leader),
        };
        return wire.Records is [var one]
            ? missing with { Found = true, Value = one.Value.Memory, ModRevision = one.Changed, EndsAt = DateAfter(one.TimeLeft, now) }
            : missing;
    }

    public static Wire.Answer EncodeSeveral(SeveralOutcome read, DateTimeOffset now)
    {
        var answer = new Wire.Answer { Failure = EncodeFailure(read.Error), Revision = read.StoreRevision };
        for (var i = 0; i < read.Records.Count; i++)
        {
            var record = EncodeRecord(read.Records[i]);
            record.TimeLeft = MillisecondsUntil(read.EndsAt?[i], now);
            answer.Records.Add(record);
        }

        return answer;
    }

    public static SeveralOutcome? DecodeSeveral(ClientReadSeveral read, Wire.Answer wire, DateTimeOffset now)
    {
        if (wire.Failure is null && wire.Records.Count != read.Keys.Count)
        {
            return null;
        }

        return new SeveralOutcome(DecodeFailure(wire), [.. wire.Records.Select(DecodeRecord)], wire.Revision)
        {
            EndsAt = [.. wire.Records.Select(record => DateAfter(record.TimeLeft, now))],
        };
    }

    public static SpaceStatus? DecodeStatus(Wire.Answer wire)
    {
        if (DecodeFailure(wire) is { } failure)
        {
            return SpaceStatus.Unknown(failure);
        }

        return wire.Status is { BrokenLinks.Count: var ends, LastIndex: >= 0, LastTerm: >= 0 } status && ends % 2 == 0
            ? DecodeStatus(status)
            : null;
    }

    private static TimeSpan? AgeIn(Wire.Answer wire) => wire.HasAge ? TimeSpan.FromMicroseconds(wire.Age) : null;

    public static Wire.Answer EncodeRead(ReadOutcome read, DateTimeOffset now)
    {
        var answer =
            new Wire.Answer { Failure = EncodeFailure(read.Error), Revision = read.StoreRevision, Leader = read.SpaceLeader.Value };
        if (read.Found)
        {
            answer.Records.Add(new Wire.Record
            {
                Key = Bytes(Found),
                Value = Bytes(read.Value),
                Changed = read.ModRevision,
                TimeLeft = MillisecondsUntil(read.EndsAt, now),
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

    public static Wire.Answer EncodeWrite(WriteOutcome write)
    {
        var answer = new Wire.Answer
        {
            Failure = EncodeFailure(write.Error),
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
            answer.Records.AddRange(transaction.Steps.Select(EncodeRecord));
        }

        return answer;
    }

    private static TransactionResult DecodeTransaction(Wire.Answer wire) =>
        new(wire.Held, [.. wire.Records.Select(DecodeRecord)], wire.Deleted) { LacksValues = wire.LacksValues };

    public static Wire.Answer EncodeList(ListOutcome list, DateTimeOffset now)
    {
        var answer = new Wire.Answer
        {
            Failure = EncodeFailure(list.Error),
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
                    IsOfSession = key.IsOfSession,
                    TimeLeft = MillisecondsUntil(key.EndsAt, now),
                }),
            },
        };
        answer.LacksMovedKeys = list.LacksMovedKeys;
        SetAge(answer, list.Age);
        if (list.Count is { } count)
        {
            answer.Count = count;
        }

        if (list.Next is { } next)
        {
            answer.Next = Bytes(next);
        }

        return answer;
    }

    public static ListOutcome DecodeList(ClientListing listing, Wire.Answer wire, DateTimeOffset now) =>
        new()
        {
            Error = DecodeFailure(wire),
            Count = wire.HasCount ? wire.Count : null,
            LacksMovedKeys = wire.LacksMovedKeys,
            StoreRevision = wire.Revision,
            Served = listing.Consistency,
            Age = AgeIn(wire),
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
                    IsOfSession = record.IsOfSession,
                    EndsAt = DateAfter(record.TimeLeft, now),
                }),
            ],
        };

    public static Wire.Answer EncodeStatus(SpaceStatus status) =>
        status.Error is { } error ? new Wire.Answer { Failure = EncodeFailure(error) } : new Wire.Answer
        {
            Status = new Wire.Status
            {
                Leader = status.Leader ?? "",
                Keys = status.Keys,
                Bytes = status.Bytes,
                Judge = status.Health.EvaluatedBy.Value,
                LastIndex = status.LastEntry?.Index.Value ?? 0,
                LastTerm = status.LastEntry?.Term.Value ?? 0,
                VotesFromIndex = status.VotesFrom.Index.Value,
                VotesFromTerm = status.VotesFrom.Term.Value,
                KeysAfterLog = status.Content?.Keys ?? 0,
                Layout = Bytes(status.Content is { } content ? LayoutCodec.Encode("", content.Layout) : []),
                NewestAt = status.NewestAt?.ToUnixTimeMilliseconds() ?? 0,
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

    private static SpaceStatus DecodeStatus(Wire.Status wire)
    {
        var members = wire.Members.Select(member => new MemberHealth(
            new NodeId(member.Id), member.Name, member.Address, (VotingPart)member.Part, (MemberStanding)member.Standing));
        var links = wire.BrokenLinks.Chunk(2).Select(ends => BrokenLink.Between(new NodeId(ends[0]), new NodeId(ends[1])));
        var health =
            new ClusterHealth([.. members], [.. links], hasLeader: wire.Leader.Length > 0) { EvaluatedBy = new NodeId(wire.Judge) };
        return new SpaceStatus(null, wire.Leader.Length > 0 ? wire.Leader : null, wire.Keys, wire.Bytes, health)
        {
            LastEntry = wire.LastIndex > 0 ? new EntryId(new LogIndex(wire.LastIndex), new Term(wire.LastTerm)) : null,
            VotesFrom = new EntryId(new LogIndex(Math.Max(0, wire.VotesFromIndex)), new Term(Math.Max(0, wire.VotesFromTerm))),
            Content = LayoutCodec.DecodeRecord(wire.Layout.Memory) is var (_, layout) ? new(wire.KeysAfterLog, layout) : null,
            NewestAt = wire.NewestAt > 0 && wire.NewestAt <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
                ? DateTimeOffset.FromUnixTimeMilliseconds(wire.NewestAt)
                : null,
        };
    }

    public static Wire.Failure? EncodeFailure(KevaFailure? failure)
    {
        if (failure is null)
        {
            return null;
        }

        var wire = new Wire.Failure
        {
            Error = (uint)failure.Error,
            Message = failure.Message,
            IsElsewhere = failure.IsWrongGroup,
            IsHeld = failure.IsHeld,
            Quota = failure.Quota ?? "",
            IsOverloaded = failure.Reason == ErrorReasons.Overloaded,
        };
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

    private static Wire.Record EncodeRecord(KeyValueRecord record) => record.IsNone
        ? new Wire.Record()
        : new Wire.Record
        {
            Key = Bytes(record.Key),
            Value = Bytes(record.KeptValue),
            Created = record.CreateRevision,
            Changed = record.ModRevision,
            Version = record.KeptVersion,
        };

    private static KeyValueRecord DecodeRecord(Wire.Record wire)
    {
        var view = new RecordView(wire.Key.Span, wire.Value.Span, wire.Created, wire.Changed, wire.Version);
        return view.IsWellFormed ? KeyValueRecord.Create(view) : default;
    }

    private static long MillisecondsUntil(DateTimeOffset? end, DateTimeOffset now) =>
        end is { } date ? Math.Max(1, (long)(date - now).TotalMilliseconds) : 0;

    private static DateTimeOffset? DateAfter(long milliseconds, DateTimeOffset now) =>
        milliseconds > 0 && milliseconds < (DateTimeOffset.MaxValue - now).TotalMilliseconds ? now.AddMilliseconds(milliseconds) : null;

    // No copy: nobody changes the bytes of a request or of a record.
    public static ByteString Bytes(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
}
