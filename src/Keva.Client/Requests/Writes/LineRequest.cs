using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Keva.Api;
using Keva.Client.Routing;
using Keva.Client.Telemetry;

namespace Keva.Client.Requests.Writes;

/// <summary>One request to <c>/v1/storage/batch</c>. It is sent once, and ends each line as soon as the line's answer arrives.</summary>
/// <param name="pause">Begins if the node or a proxy does not take such requests.</param>
internal sealed class LineRequest(Requester requester, KeyGroup? group, RefusalPause pause)
{
    private static readonly StreamPipeReaderOptions Reading = new(bufferSize: 32 * 1024);

    private readonly List<Line> lines = [];
    private readonly TaskCompletionSource firstAnswers = new();
    private int bytes;
    private int reads;
    private LeaderNode? leader;
    private long sentAt;
    private bool mayHaveLostReport = true;
    private RequestEnd outcome;

    public bool HasRoomFor(Line line) =>
        bytes + BatchLines.LengthOf(line.Call.Request) <= BatchLines.MaxBytes && reads + line.Call.Request.Reads <= BatchLimits.MaxReads;

    public void Add(Line line)
    {
        lines.Add(line);
        bytes += BatchLines.LengthOf(line.Call.Request);
        reads += line.Call.Request.Reads;
    }

    /// <summary>Never throws. The task ends if some lines have their answers, even if the request goes on.</summary>
    public Task SendAsync() => lines.Count == 0 ? Task.CompletedTask : Task.WhenAny(firstAnswers.Task, SendInPlaceAsync());

    private async Task SendInPlaceAsync()
    {
        var limiter = requester.Limits?.Data;
        var flow = new Flow("batch", group?.Name, Folder: null);
        var wait = TimeSpan.FromTicks(Math.Max(0, requester.TimeLeft(lines[0].Call).Ticks));
        if (limiter is not null)
        {
            var admission = await limiter.EnterAsync(flow, wait, requester.Timeout, CancellationToken.None).ConfigureAwait(false);
            foreach (var line in lines)
            {
                line.Call.OnWaited(requester.Nodes.LatestRefusal, admission.WasCrowded);
                line.Call.IsThrottled = admission.IsThrottled;
            }

            if (!admission.HasPlace)
            {
                EndRest(static line => line.Fail(line.Call.ToException()));
                return;
            }
        }

        var entered = requester.Clock.GetTimestamp();
        try
        {
            await AttemptAsync().ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            EndRest(line => line.Fail(exception));
        }
        finally
        {
            limiter?.Leave(flow, outcome, requester.Clock.GetElapsedTime(entered));
        }
    }

    private async Task AttemptAsync()
    {
        (var node, leader) = await requester.ChooseAsync(lines[0].Call, group, CancellationToken.None).ConfigureAwait(false);
        RemoveUnfitLines();
        if (lines.Count == 0)
        {
            return;
        }

        var numbering = requester.NumberingOf(group);
        var request = new NodeRequest("batch", HttpMethod.Post, "/v1/storage/batch")
        {
            Key = lines[0].Write.Key,
            Body = BatchLines.Write(lines.ConvertAll(static line => line.Call.Request)),
            BatchSize = lines.Count,
            Calls = lines.ConvertAll(static line => line.Write),
            Answered = numbering.TakeAnswered(isUrgent: false),
        };
        var timeLimit = lines.Min(line => line.Call.TimeLimit(requester.TimeLeft(line.Call)));
        using var span = ClientTelemetry.StartRequestOf(request.Calls);
        sentAt = requester.Clock.GetTimestamp();
        var (_, failure) = await requester.Attempts
            .RunAsync(new Attempt(node, request, group, timeLimit, Expected: 0), isBlocking: false, ReadAsync, CancellationToken.None)
            .ConfigureAwait(false);
        ClientTelemetry.EndSpan(span, node.Url, failure?.Error);
        if (mayHaveLostReport)
        {
            numbering.Return(request.Answered);
        }

        if (failure is null)
        {
            return;
        }

        if (BatchRequest.IsRefusal(failure.Error) || BatchRequest.IsRefusalOfProxy(failure.Error))
        {
            pause.Begin();
            EndRest(static line => line.ContinueAlone(failed: null));
        }
        else
        {
            EndRest(line => OnFailure(line, node, failure));
        }
    }

    /// <summary>The requester gives a cancelled or a late call its error, and sends nothing.</summary>
    private void RemoveUnfitLines()
    {
        foreach (var line in lines)
        {
            line.Call.OnWaited(requester.Nodes.LatestRefusal);
            if (pause.IsOn || line.Write.Cancellation.IsCancellationRequested || !line.Call.IsFair(requester.TimeLeft(line.Call)))
            {
                line.ContinueAlone(failed: null);
            }
        }

        lines.RemoveAll(static line => line.HasEnded);
    }

    private void EndRest(Action<Line> end) => lines.FindAll(static line => !line.HasEnded).ForEach(end);

    private void OnFailure(Line line, NodeEndpoint node, NodeFailure failure)
    {
        outcome = failure.IsForLackOfCapacity ? RequestEnd.Refused : outcome;
        var leftWhenSent = requester.TimeLeft(line.Call) + requester.Clock.GetElapsedTime(sentAt);
        var wasCutShort = line.Call.IsCutShort(leftWhenSent);
        line.ContinueAlone(new AttemptOutcome<NodeAnswer>(node, leader, default, failure) { WasCutShort = wasCutShort });
    }

    private async ValueTask<bool> ReadAsync(NodeEndpoint node, HttpResponseMessage response, CancellationToken cancellation)
    {
        using var whole = response;
        var reader = PipeReader.Create(await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), Reading);
        try
        {
            var searched = 0L;
            ReadResult result;
            do
            {
                result = await reader.ReadAsync(cancellation).ConfigureAwait(false);
                var rest = AcceptWholeLines(node, result.Buffer, searched);
                searched = rest.Length;
                reader.AdvanceTo(rest.Start, rest.End);

                // The node streams its answer only if some transactions are slow.
                if (response.Content.Headers.ContentLength is null)
                {
                    firstAnswers.TrySetResult();
                }
            }
            while (!result.IsCompleted);
        }
        finally
        {
            await reader.CompleteAsync().ConfigureAwait(false);
        }

        return lines.TrueForAll(static line => line.HasEnded) ? true : throw new IOException("its answer was cut short");
    }

    /// <summary>Returns the bytes after the last line break.</summary>
    /// <param name="searched">How many bytes at the beginning are known to have no line break.</param>
    private ReadOnlySequence<byte> AcceptWholeLines(NodeEndpoint node, ReadOnlySequence<byte> buffer, long searched)
    {
        var end = buffer.Slice(searched).PositionOf((byte)'\n');
        while (end is not null)
        {
            Accept(node, buffer.Slice(0, end.Value).ToArray());
            buffer = buffer.Slice(buffer.GetPosition(1, end.Value));
            end = buffer.PositionOf((byte)'\n');
        }

        return buffer;
    }

    private void Accept(NodeEndpoint node, byte[] text)
    {
        var (index, answer) = BatchLines.Read(text, lines.Count);
        var line = lines[index];
        if (line.HasEnded)
        {
            throw new IOException("it has answered a transaction twice");
        }

        mayHaveLostReport &= IdempotencyKeySource.MayLoseReport(answer.Status);
        if (answer.Status == (int)HttpStatusCode.OK)
        {
            outcome = outcome == RequestEnd.Refused ? outcome : RequestEnd.Served;
            requester.Nodes.OnAnswer(node);
            line.Complete(answer);
            return;
        }

        var error = requester.Access.OnRefusal(Refusal.Read(answer.Status, answer.Body), needed: null).ToException();
        OnFailure(line, node, new NodeFailure(error, requester.Clock.GetElapsedTime(sentAt)));
    }
}
