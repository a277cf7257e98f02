using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Keva.Client.Routing;

namespace Keva.Client.Requests;

/// <summary>One request with the attempts of several calls. It is sent once, and ends each attempt as soon as its answer arrives.</summary>
/// <param name="onRefused">Called if the node or a proxy does not take batches.</param>
internal sealed class TransactionBatch(Requester requester, KeyGroup? group, List<WaitingAttempt> attempts, Action onRefused)
{
    private static readonly StreamPipeReaderOptions Reading = new(bufferSize: 32 * 1024);

    private readonly TaskCompletionSource firstAnswers = new();
    private bool mayHaveLostReport = true;

    /// <summary>Ends if some calls have their answers, while the request goes on.</summary>
    public Task FirstAnswers => firstAnswers.Task;

    /// <summary>Tells each call to go alone.</summary>
    public void Dissolve() => attempts.ForEach(static attempt => attempt.TrySetResult(null));

    /// <summary>Ends all attempts. This method never throws.</summary>
    public async Task SendAsync()
    {
        try
        {
            var first = attempts.Find(static attempt => attempt.Call.LastFailure is not null) ?? attempts[0];
            var (node, leader) = await requester.ChooseAsync(first.Call, group, CancellationToken.None).ConfigureAwait(false);
            var timeLimit = attempts.Max(attempt => attempt.Call.TimeLimit(requester.TimeLeft(attempt.Call)));
            attempts.RemoveAll(attempt => !attempt.TryTake(node, leader, requester.TimeLeft(attempt.Call)));
            if (attempts.Count > 0)
            {
                await SendAsync(node, timeLimit).ConfigureAwait(false);
            }
        }
        catch (Exception exception)
        {
            attempts.ForEach(attempt => attempt.TrySetException(exception));
        }
    }

    private static bool IsRefusal(NodeFailure failure) => BatchRequest.IsRefusal(failure.Error)
        || failure.Error.InnerException is HttpRequestException { StatusCode: < HttpStatusCode.InternalServerError };

    private async Task SendAsync(NodeEndpoint node, TimeSpan timeLimit)
    {
        var numbering = requester.NumberingOf(group);
        var request = new NodeRequest("batch", HttpMethod.Post, "/v1/storage/batch")
        {
            Key = attempts[0].Request.Key,
            Body = BatchLines.Write(attempts.ConvertAll(static attempt => attempt.Request)),
            BatchSize = attempts.Count,
            Answered = numbering.TakeAnswered(attempts.Exists(static attempt => attempt.Call.WasBusy)),
            FollowsUnavailable = attempts.Exists(static attempt => attempt.Request.FollowsUnavailable),
        };
        var (_, failure) = await requester.Attempts
            .RunAsync(new Attempt(node, request, group, timeLimit, Expected: 0), isBlocking: false, ReadAsync, CancellationToken.None)
            .ConfigureAwait(false);
        numbering.Return(mayHaveLostReport ? request.Answered : null);
        if (failure is not null && IsRefusal(failure))
        {
            onRefused();
            Dissolve();
        }
        else if (failure is not null)
        {
            attempts.ForEach(attempt => attempt.Fail(failure.Error));
        }
    }

    private async ValueTask<bool> ReadAsync(NodeEndpoint node, HttpResponseMessage response, CancellationToken cancellation)
    {
        using var whole = response;
        var reader = PipeReader.Create(await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), Reading);
        try
        {
            for (var (isEnded, searched) = (false, 0L); !isEnded;)
            {
                var result = await reader.ReadAsync(cancellation).ConfigureAwait(false);
                var rest = result.Buffer;
                for (; rest.Slice(searched).PositionOf((byte)'\n') is { } end; searched = 0)
                {
                    Accept(rest.Slice(0, end).ToArray());
                    rest = rest.Slice(rest.GetPosition(1, end));
                }

                (isEnded, searched) = (result.IsCompleted, rest.Length);
                reader.AdvanceTo(rest.Start, rest.End);
                if (response.Content.Headers.ContentLength is null)
                {
                    firstAnswers.TrySetResult();
                }
            }
        }
        finally
        {
            await reader.CompleteAsync().ConfigureAwait(false);
        }

        return attempts.TrueForAll(static attempt => attempt.Task.IsCompleted) ? true : throw new IOException("its answer was cut short");
    }

    private void Accept(byte[] line)
    {
        var (index, answer) = BatchLines.Read(line, attempts.Count);
        mayHaveLostReport &= IdempotencyKeySource.MayLoseReport(answer.Status);
        if (answer.Status == (int)HttpStatusCode.OK)
        {
            attempts[index].Answer(answer);
        }
        else
        {
            attempts[index].Fail(requester.Access.OnRefusal(Refusal.Read(answer.Status, answer.Body), needed: null).ToException());
        }
    }
}
