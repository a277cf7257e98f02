using Microsoft.AspNetCore.Http;

namespace Keva.Node.Gateway;

/// <summary>How an error is represented in HTTP.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">
/// The name of the error in the property <c>code</c> of the answer. The code never changes, so clients should check it and not the error
/// message.
/// </param>
/// <param name="RetryAfterSeconds">The value of <c>Retry-After</c>; null if retrying soon is useless.</param>
public sealed record ErrorRow(int Status, string Code, int? RetryAfterSeconds = null);

/// <summary>Gives each error its HTTP status. No other code knows these statuses.</summary>
public static class ErrorMap
{
    private static readonly ErrorRow[] Rows = BuildRows();

    /// <summary>
    /// The form of <see cref="KevaError.NotLeader"/> for requests that are redirected to the leader. The status is 307, because it makes
    /// the client resend the request with the same method and body (RFC 9110 §15.4.8). For all other requests, this error has the status
    /// 421.
    /// </summary>
    public static ErrorRow LeaderRedirect { get; } =
        new(StatusCodes.Status307TemporaryRedirect, Of(KevaError.NotLeader).Code);

    public static ErrorRow Of(KevaError error) => Rows[(int)error];

    private static ErrorRow[] BuildRows()
    {
        var errors = Enum.GetValues<KevaError>();
        var rows = new ErrorRow[errors.Length];
        foreach (var error in errors)
        {
            rows[(int)error] = Row(error);
        }

        return rows;
    }

    private static ErrorRow Row(KevaError error) => error switch
    {
        KevaError.BadRequest => new(StatusCodes.Status400BadRequest, "bad_request"),
        KevaError.Unauthenticated => new(StatusCodes.Status401Unauthorized, "unauthenticated"),
        KevaError.Forbidden => new(StatusCodes.Status403Forbidden, "forbidden"),
        KevaError.CrossOrigin => new(StatusCodes.Status403Forbidden, "cross_origin"),
        KevaError.NotFound => new(StatusCodes.Status404NotFound, "not_found"),
        KevaError.MethodNotAllowed => new(StatusCodes.Status405MethodNotAllowed, "method_not_allowed"),
        KevaError.RequestTimeout => new(StatusCodes.Status408RequestTimeout, "request_timeout"),
        KevaError.QuorumAtRisk => new(StatusCodes.Status409Conflict, "quorum_at_risk"),
        KevaError.MemberIsUp => new(StatusCodes.Status409Conflict, "member_is_up"),
        KevaError.ChangeUnderWay => new(StatusCodes.Status409Conflict, "change_under_way", RetryAfterSeconds: 1),
        KevaError.NoSession => new(StatusCodes.Status409Conflict, "no_session"),
        KevaError.Locked => new(StatusCodes.Status409Conflict, "locked"),
        KevaError.NotAnInteger => new(StatusCodes.Status409Conflict, "not_an_integer"),
        KevaError.Overflow => new(StatusCodes.Status409Conflict, "overflow"),
        KevaError.Compacted => new(StatusCodes.Status410Gone, "compacted"),
        KevaError.IdempotencyKeyReused => new(StatusCodes.Status422UnprocessableEntity, "idempotency_key_reused"),
        KevaError.PreconditionFailed => new(StatusCodes.Status412PreconditionFailed, "precondition_failed"),
        KevaError.KeyTooLarge => new(StatusCodes.Status413PayloadTooLarge, "key_too_large"),
        KevaError.ValueTooLarge => new(StatusCodes.Status413PayloadTooLarge, "value_too_large"),
        KevaError.AnswerTooLarge => new(StatusCodes.Status413PayloadTooLarge, "answer_too_large"),
        KevaError.UnsupportedMediaType => new(StatusCodes.Status415UnsupportedMediaType, "unsupported_media_type"),
        KevaError.NotLeader => new(StatusCodes.Status421MisdirectedRequest, "not_leader"),
        KevaError.Busy => new(StatusCodes.Status429TooManyRequests, "busy", RetryAfterSeconds: 1),
        KevaError.Internal => new(StatusCodes.Status500InternalServerError, "internal"),
        KevaError.UpgradeNeeded => new(StatusCodes.Status501NotImplemented, "upgrade_needed", RetryAfterSeconds: 1),
        KevaError.NoLeader => new(StatusCodes.Status503ServiceUnavailable, "no_leader", RetryAfterSeconds: 1),
        KevaError.Stopping => new(StatusCodes.Status503ServiceUnavailable, "stopping", RetryAfterSeconds: 5),
        KevaError.Joining => new(StatusCodes.Status503ServiceUnavailable, "joining", RetryAfterSeconds: 1),
        KevaError.NotReady => new(StatusCodes.Status503ServiceUnavailable, "not_ready", RetryAfterSeconds: 1),
        KevaError.GossipUnavailable => new(StatusCodes.Status503ServiceUnavailable, "gossip_unavailable", RetryAfterSeconds: 1),
        KevaError.OutcomeUnknown => new(StatusCodes.Status504GatewayTimeout, "outcome_unknown"),
        KevaError.DiskFull => new(StatusCodes.Status507InsufficientStorage, "disk_full"),
        KevaError.StoreFull => new(StatusCodes.Status507InsufficientStorage, "store_full"),
        _ => throw new ArgumentOutOfRangeException(nameof(error), error, "an error without a row"),
    };
}
