namespace Keva.Client.Requests;

/// <summary>
/// Decides what the outcomes of one call's attempts mean: whether another attempt follows, how long it may take, and which error is true.
/// </summary>
internal sealed class Call
{
    /// <summary>Long enough for an election, which takes about a second.</summary>
    public static readonly TimeSpan MaxFirstTimeLimit = TimeSpan.FromSeconds(3);

    private const int MaxDoublings = 10;

    private static readonly TimeSpan MaxTimeLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(500);

    /// <summary>Enough for a new connection and a quick answer.</summary>
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(250);

    private readonly TimeSpan timeout;
    private readonly IdempotencyKeySource numbering;
    private readonly ReadOnlyMemory<byte>? wholeBody;
    private readonly NodeFailure? heldUpBy;

    /// <summary>A failure after which the write may have happened, or may still happen. Only a success ends that doubt.</summary>
    private NodeFailure? doubt;

    /// <summary>The most informative of the other failures.</summary>
    private NodeFailure? reason;
    private TimeSpan slowestFailure;
    private int timeouts;
    private int pauses;

    /// <param name="heldUpBy">If the call has waited behind other calls: the refusal that has held them up.</param>
    public Call(NodeRequest request, TimeSpan timeout, IdempotencyKeySource numbering, NodeFailure? heldUpBy = null)
    {
        (this.timeout, this.numbering, wholeBody, this.heldUpBy) = (timeout, numbering, request.Body, heldUpBy);
        Request = request.NeedsIdempotencyKey ? request with { Idempotency = numbering.Next() } : request;
    }

    /// <summary>The request for the next attempt.</summary>
    public NodeRequest Request { get; private set; }

    public TimeSpan TotalTime => timeout + Request.Wait;

    /// <summary>The first attempt gets only a part of the timeout, so that there is time left to ask another node.</summary>
    public TimeSpan FirstTimeLimit => Min(timeout / 3, MaxFirstTimeLimit);

    /// <summary>Whether an attempt with this much time is worth sending.</summary>
    public bool IsFair(TimeSpan left)
    {
        if ((doubt ?? reason ?? heldUpBy) is null)
        {
            return left > TimeSpan.Zero;
        }

        // A write that is cut short may have happened. That would turn a clear refusal into an unknown outcome.
        var isCertain = Request.IsWrite && doubt is null;
        return left >= (isCertain ? Min(timeout / 5, RoundTrip) + (slowestFailure * 1.5) : Min(timeout / 20, MinBackoff));
    }

    /// <summary>A silent node may be only busy with a large value. So each attempt that has timed out doubles the limit.</summary>
    public TimeSpan TimeLimit(TimeSpan left) => Min(left, Request.Wait + Min(Doubled(FirstTimeLimit, timeouts), MaxTimeLimit));

    /// <summary>Returns the pause before an address is asked again.</summary>
    /// <param name="awaitsMembers">Whether the first check of a member is under way, which may find a better address.</param>
    public TimeSpan NextPause(TimeSpan left, bool awaitsMembers)
    {
        var backoff = awaitsMembers && pauses == 0 ? RoundTrip : Min(Doubled(MinBackoff, pauses), MaxBackoff);
        pauses++;
        return Min(backoff, Min(left, timeout / 10));
    }

    public void OnAnswer()
    {
        if (doubt is null && Request is { NeedsIdempotencyKey: true, Idempotency: { } number })
        {
            numbering.MarkAnswered(number);
        }
    }

    public Verdict OnFailure(NodeFailure failure)
    {
        var error = failure.Error;
        if (error.Code == "idempotency_key_reused" && (doubt ?? reason) is not null && Request.WithoutCancelled is not null)
        {
            // This retry left out cancelled writes, but the cluster has already applied an earlier attempt that contained them. For the
            // original body, the cluster returns the stored result and writes nothing.
            Request = Request with { Body = wholeBody, WithoutCancelled = null };
            return Verdict.Resend;
        }

        timeouts += failure.IsTimeout ? 1 : 0;
        slowestFailure = failure.Duration > slowestFailure ? failure.Duration : slowestFailure;
        if (Request.IsWrite && failure.MayHaveActed)
        {
            doubt = failure.OrBetter(doubt);
            return Verdict.FailOver;
        }

        // Every node would say that the store is full, and capacity seldom becomes free within the timeout.
        var isFinal = !error.IsTransient || (error.Code == "store_full" && doubt is null);
        reason = isFinal ? failure : failure.OrBetter(reason);
        return isFinal ? Verdict.GiveUp : Verdict.FailOver;
    }

    /// <summary>Returns false if nothing is left to send, because all callers have cancelled.</summary>
    public bool TryPrepareRetry(NodeFailure failure)
    {
        if (Request.ForRetry() is not { } retry)
        {
            return false;
        }

        Request = retry with
        {
            Idempotency = failure.Error.Code == "busy" && retry.Idempotency is { } key ? numbering.WithAnswered(key) : retry.Idempotency,
            FollowsUnavailable = failure.IsUnavailable,
        };
        return true;
    }

    /// <summary>The error for the caller. A refusal promises that nothing has happened, so a doubt outranks every refusal.</summary>
    public KevaException ToException()
    {
        if (doubt is not { Error: var unknown })
        {
            var known = reason is null or { IsTimeout: true } ? heldUpBy ?? reason : reason;
            return known?.Error ?? new(KevaException.NoAnswer, "The call timed out before the client could send it.");
        }

        var refusal = reason is { IsRefusal: true, Error: var other } ? other : null;
        var message = refusal is null
            ? unknown.Message
            : $"{unknown.Message.TrimEnd('.')}. Another attempt was refused{(refusal.Status > 0 ? $" with {refusal.Code}" : "")}: "
                + $"{refusal.Message.TrimEnd('.')}. That is true only of the refused attempt: the write may have happened.";
        return new(unknown.Code, message, unknown.InnerException)
        {
            Status = unknown.Status,
            MayHaveTakenEffect = true,
            Unsettled = UnsettledWrite.Of(Request),
        };
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Doubled(TimeSpan time, int times) => time * (1 << Math.Min(times, MaxDoublings));
}

/// <summary>What follows a failed attempt.</summary>
internal enum Verdict
{
    /// <summary>No node would do better.</summary>
    GiveUp,

    /// <summary>The node is fine, and gets a corrected request.</summary>
    Resend,

    FailOver,
}
