using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Journal.Events;
using Keva.Node.Base.Tracing;
using Keva.Node.Contracts;
using Keva.Node.Telemetry.Tracing;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Keva.Store.Commands;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Telemetry;

public sealed class TracingTests : IDisposable
{
    private static readonly ProposalOrigin Traced = new(77, 1);
    private readonly ActivityTraceId traceId = ActivityTraceId.CreateRandom();
    private readonly ConcurrentQueue<Activity> ended = new();
    private readonly ActivityListener listener;

    public TracingTests()
    {
        // Other tests of the process make spans, too: only those of this trace are looked at.
        listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == KevaActivity.SourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                options.Parent.TraceId == traceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = activity =>
            {
                if (activity.TraceId == traceId)
                {
                    ended.Enqueue(activity);
                }
            },
        };
        ActivitySource.AddActivityListener(listener);
    }

    private ActivityContext Parent => new(traceId, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);

    public void Dispose() => listener.Dispose();

    [Fact]
    public async Task A_request_span_is_a_child_of_the_traceparent_and_omits_the_key()
    {
        await using var gateway = await TestGateway.StartAsync();
        var parent = ActivitySpanId.CreateRandom();
        var answer = await gateway.SendAsync("GET", "/v1/storage/key/private", $"traceparent: 00-{traceId}-{parent}-01\r\n");
        await WaitForAsync(1);
        var span = Assert.Single(ended);
        Assert.Equal(("GET /v1/storage/key/{key}", parent, ActivityKind.Server), (span.DisplayName, span.ParentSpanId, span.Kind));
        Assert.Equal(answer.Status, span.GetTagItem("http.response.status_code"));
        Assert.DoesNotContain(span.TagObjects, tag => tag.Value?.ToString()?.Contains("private", StringComparison.Ordinal) == true);
    }

    [Fact]
    public void The_journal_has_a_span_for_each_traced_write_until_it_is_durable()
    {
        var writes = new TracedWrites();
        var spans = new JournalSpans(writes);
        using var write = KevaActivity.StartDetached("set", ActivityKind.Internal, Parent)!;
        writes.Begin(Traced, write);
        var entries = Entries(Traced, new ProposalOrigin(77, 2));
        spans.Enqueued(new EventWrite(GroupId.Zero, [new LogEvent(5, LogEventKind.Entries, 1, 2, 1, entries.Encoded)]));
        spans.Persisted(4);
        Assert.Empty(ended);
        spans.Persisted(5);
        Assert.Equal(("journal", write.SpanId), (Assert.Single(ended).DisplayName, Assert.Single(ended).ParentSpanId));
    }

    [Fact]
    public void A_replication_span_ends_when_the_peer_has_persisted_the_entries()
    {
        var writes = new TracedWrites();
        var spans = new PeerSpans(writes);
        using var write = KevaActivity.StartDetached("set", ActivityKind.Internal, Parent)!;
        writes.Begin(Traced, write);
        var (host2, host3) = (Peer(2), Peer(3));
        foreach (var peer in (PeerHello[])[host2, host3])
        {
            var message = new AppendEntriesRequest(
                new Term(1), new EntryId(new LogIndex(9), new Term(1)), Entries(Traced), new LogIndex(9));
            spans.Sent(message, spans.Begin(peer, message)!, wasSent: true);
        }

        spans.Accepted(host2.Node, new LogIndex(9));
        Assert.Empty(ended);
        spans.Accepted(host2.Node, new LogIndex(10));
        Assert.Equal(("replicate", "host2", ActivityStatusCode.Unset), Described(Assert.Single(ended)));
        spans.Lost(host3.Node);
        Assert.Equal(("replicate", "host3", ActivityStatusCode.Error), Described(ended.Last()));

        static (string Name, object? Peer, ActivityStatusCode Status) Described(Activity span) =>
            (span.DisplayName, span.GetTagItem("keva.peer"), span.Status);
    }

    [Fact]
    public void A_response_that_arrives_before_the_send_completes_ends_the_span()
    {
        var writes = new TracedWrites();
        var spans = new PeerSpans(writes);
        using var write = KevaActivity.StartDetached("set", ActivityKind.Internal, Parent)!;
        writes.Begin(Traced, write);
        var message = new AppendEntriesRequest(new Term(1), new EntryId(new LogIndex(9), new Term(1)), Entries(Traced), new LogIndex(9));

        var begun = spans.Begin(Peer(2), message)!;
        spans.Accepted(Peer(2).Node, new LogIndex(10));
        spans.Sent(message, begun, wasSent: true);

        Assert.Equal(ActivityStatusCode.Unset, Assert.Single(ended).Status);
    }

    [Fact]
    public void A_forwarded_proposal_has_a_span_that_fails_if_sending_fails()
    {
        var writes = new TracedWrites();
        var spans = new PeerSpans(writes);
        using var write = KevaActivity.StartDetached("set", ActivityKind.Internal, Parent)!;
        writes.Begin(Traced, write);
        var message = new ForwardProposals(new Term(1), [new Proposal(new ProposalId(Traced.Session, Traced.Sequence), Command(Traced))]);
        spans.Sent(message, spans.Begin(Peer(2), message)!, wasSent: true);
        spans.Sent(message, spans.Begin(Peer(2), message)!, wasSent: false);
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], ended.Select(span => span.Status));
        Assert.All(ended, span => Assert.Equal("forward", span.DisplayName));
    }

    [Fact]
    public void A_write_whose_trace_has_ended_creates_no_peer_span()
    {
        var writes = new TracedWrites();
        var spans = new PeerSpans(writes);
        using var write = KevaActivity.StartDetached("set", ActivityKind.Internal, Parent)!;
        writes.Begin(Traced, write);
        writes.End(Traced);
        Assert.True(writes.IsEmpty);
        Assert.Null(spans.Begin(Peer(2), new AppendEntriesRequest(new Term(1), EntryId.Zero, Entries(Traced), LogIndex.Zero)));
    }

    [Fact]
    public void StartDetached_does_not_change_the_current_activity()
    {
        var before = Activity.Current;
        using var span = KevaActivity.StartDetached("journal", ActivityKind.Internal, Parent);
        Assert.NotNull(span);
        Assert.Same(before, Activity.Current);
    }

    private static PeerHello Peer(ulong id) => Transport.Samples.Formed with { Node = new NodeId(id), Name = $"host{id}" };

    private static EntryBatch Entries(params ProposalOrigin[] origins) => new(
        [.. origins.Select((origin, i) => new LogEntry(new LogIndex(10 + i), new Term(1), EntryKind.Command, Command(origin)))]);

    private static byte[] Command(ProposalOrigin origin) =>
        CommandCodec.Encode(origin, new SetCommand("key"u8.ToArray(), "value"u8.ToArray()));

    private async Task WaitForAsync(int spans)
    {
        var deadline = DateTime.UtcNow.AddSeconds(20);
        while (ended.Count < spans)
        {
            Assert.True(DateTime.UtcNow < deadline, "the span ends");
            await Task.Yield();
        }
    }
}
