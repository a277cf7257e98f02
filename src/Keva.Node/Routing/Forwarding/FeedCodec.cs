using Google.Protobuf;
using Keva.Node.Group.Feeds;
using Keva.Store.Backups;
using Keva.Store.Commands;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Encodes the requests for a change feed, and their answers. Decoding returns null for malformed input.</summary>
internal static class FeedCodec
{
    public static Wire.Request Encode(ReadFeed read) =>
        new() { FeedGroup = read.Group, FeedAfter = read.After is { } after ? Encode(after) : null };

    public static ReadFeed? Decode(Wire.Request wire) => wire.FeedAfter switch
    {
        null => new ReadFeed(wire.FeedGroup, null),
        { Index: >= 0, Count: >= 0 } after => new ReadFeed(wire.FeedGroup, new FeedPosition(after.Index, after.Count)),
        _ => null,
    };

    public static Wire.Answer Encode(FeedPage page) => new()
    {
        Feed = new Wire.FeedPage
        {
            State = (uint)page.State,
            Changes = UnsafeByteOperations.UnsafeWrap(page.Changes),
            Next = Encode(page.Next),
            Head = page.Head is { } head
                ? new Wire.FeedHead { Index = head.Index, Term = head.Term, Revision = head.Revision, Complete = head.Complete }
                : null,
        },
    };

    public static FeedPage? Decode(Wire.Answer wire)
    {
        if (wire.Failure is not null)
        {
            return FeedPage.Missing;
        }

        if (wire.Feed is not { State: <= (uint)FeedState.Ended, Next: { Index: >= 0, Count: >= 0 } next } page
            || !Change.AreValid(page.Changes.Span))
        {
            return null;
        }

        var answer = new FeedPage((FeedState)page.State, page.Changes.Memory, new FeedPosition(next.Index, next.Count));
        return page.Head switch
        {
            null => answer,
            var head when Array.TrueForAll([head.Index, head.Term, head.Complete, head.Revision - head.Complete], IsValid) =>
                answer with { Head = new FeedHead(head.Index, head.Term, head.Revision, head.Complete) },
            _ => null,
        };
    }

    private static bool IsValid(long number) => number is >= 0 and <= AdvanceCommand.MaxRevision;

    private static Wire.FeedPosition Encode(FeedPosition position) => new() { Index = position.Index, Count = position.Count };
}
