using Keva.Client.Routing;

namespace Keva.Client.Requests;

/// <summary>One call's attempt in a batch. The result is null if no node has executed the attempt, and none will.</summary>
internal sealed class WaitingAttempt(Call call, TimeProvider clock, CancellationToken cancellation)
    : TaskCompletionSource<AttemptOutcome<NodeAnswer>?>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    private AttemptOutcome<NodeAnswer> sent;
    private long sentAt;

    // Set by the batch that sends the attempt, or by the caller that gives up, whichever comes first.
    private bool isTaken;

    public Call Call => call;

    public NodeRequest Request { get; } = call.Request;

    /// <summary>Returns whether the batch may send the attempt. If not, the attempt has ended.</summary>
    public bool TryTake(NodeEndpoint node, LeaderNode? leader, TimeSpan left)
    {
        (sent, sentAt) = (new(node, leader, default, Failure: null) { WasCutShort = call.IsCutShort(left) }, clock.GetTimestamp());
        if (!cancellation.IsCancellationRequested && call.IsFair(left) && !Interlocked.Exchange(ref isTaken, true))
        {
            return true;
        }

        TrySetResult(null);
        return false;
    }

    public void Answer(NodeAnswer answer) => TrySetResult(sent with { Answer = answer });

    public void Fail(KevaException error) => TrySetResult(sent with { Failure = new NodeFailure(error, clock.GetElapsedTime(sentAt)) });

    /// <summary>The call was cancelled, or has timed out. An attempt that has not left yet never will.</summary>
    public void GiveUp() => TrySetResult(Interlocked.Exchange(ref isTaken, true)
        ? sent with { Failure = NodeFailure.Of(sent.Node, new OperationCanceledException(), clock.GetElapsedTime(sentAt)) }
        : null);
}
