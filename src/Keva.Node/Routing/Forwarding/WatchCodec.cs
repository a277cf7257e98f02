using Google.Protobuf;
using Keva.Node.Gateway;
using Keva.Store;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Encodes the pages of a watch, and the requests for them. Decoding returns null for malformed input.</summary>
internal static class WatchCodec
{
    public static Wire.Request Encode(ReadWatch read)
    {
        var request = new Wire.Request
        {
            Watch = read.Watch,
            Keys = { Bytes(read.Prefix) },
            Known = read.From.Known,
            IsOfKey = read.IsOfKey,
            FollowsAllGroups = read.FollowsAllGroups,
            Revision = read.Until,
            MaxWait = (int)read.MaxWait.TotalMilliseconds,
        };
        if (read.From.Since is { } since)
        {
            request.Since = since;
        }

        return request;
    }

    public static ReadWatch? Decode(Wire.Request wire) =>
        wire is { Keys: [var prefix], Known: >= 0, MaxWait: >= 0, Since: >= 0 }
            ? new ReadWatch(
                wire.Watch,
                prefix.Memory,
                new WatchPosition(wire.HasSince ? wire.Since : null, wire.Known),
                TimeSpan.FromMilliseconds(wire.MaxWait))
            {
                IsOfKey = wire.IsOfKey,
                FollowsAllGroups = wire.FollowsAllGroups,
                Until = wire.Revision,
            }
            : null;

    public static Wire.Answer Encode(WatchPage page, Wire.Failure? failure) => new()
    {
        Failure = failure,
        Revision = page.Revision,
        Records =
        {
            page.Changes.Select(change => new Wire.Record
            {
                Key = Bytes(change.Record.Key),
                Value = Bytes(change.Record.Value),
                Changed = change.Revision,
                Change = (uint)change.Kind + 1,
                Version = change.Record.Version,
                Previous = change.Previous is { IsNone: false } old
                    ? new() { Value = Bytes(old.Value), Created = old.CreateRevision, Changed = old.ModRevision, Version = old.Version }
                    : null,
            }),
        },
    };

    public static WatchPage? DecodePage(Wire.Answer wire, KevaFailure? failure)
    {
        if (failure is not null)
        {
            return WatchPage.Failed(failure);
        }

        var changes = new KeyChange[wire.Records.Count];
        var before = 0L;
        for (var i = 0; i < changes.Length; i++)
        {
            var record = wire.Records[i];
            var view = new RecordView(record.Key.Span, record.Value.Span, record.Changed, record.Changed, Math.Max(1, record.Version));
            var old = record.Previous;
            var previous = old is null ? view : new RecordView(record.Key.Span, old.Value.Span, old.Created, old.Changed, old.Version);
            var kind = (KeyChangeKind)(record.Change - 1);
            if (!IsPlain(view) || !IsPlain(previous) || !Enum.IsDefined(kind) || record.Changed < before)
            {
                return null;
            }

            before = record.Changed;
            changes[i] = new KeyChange(kind, record.Changed, KeyValueRecord.Create(view))
            {
                Previous = old is null ? default : KeyValueRecord.Create(previous),
            };
        }

        return new WatchPage(null, changes, wire.Revision);
    }

    private static bool IsPlain(RecordView view) => view.IsWellFormed && Lifetime.SizeOf(view.Version) == 0;

    // No copy: nobody changes the bytes of a request or of a record.
    private static ByteString Bytes(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);
}
