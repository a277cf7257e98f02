using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Answers;

/// <summary>How an error is represented in HTTP.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">
/// The name of the error in the property <c>code</c> of the answer. The code never changes, so clients should check it and not the error
/// message.
/// </param>
/// <param name="RetryAfterSeconds">The value of <c>Retry-After</c>; null if retrying soon is useless.</param>
internal sealed record ErrorRow(int Status, string Code, int? RetryAfterSeconds = null);

/// <summary>Gives each error its HTTP status. No other code knows these statuses.</summary>
internal static class ErrorMap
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
            var (status, retryAfterSeconds) = StatusOf(error);
            rows[(int)error] = new ErrorRow(status, ErrorCodes.CodeOf(error), retryAfterSeconds);
        }

        return rows;
    }

    private static (int Status, int? RetryAfterSeconds) StatusOf(KevaError error) => error switch
    {
        KevaError.BadRequest => (StatusCodes.Status400BadRequest, null),
        KevaError.Unauthenticated => (StatusCodes.Status401Unauthorized, null),
        KevaError.Forbidden => (StatusCodes.Status403Forbidden, null),
        KevaError.CrossOrigin => (StatusCodes.Status403Forbidden, null),
        KevaError.NotFound => (StatusCodes.Status404NotFound, null),
        KevaError.MethodNotAllowed => (StatusCodes.Status405MethodNotAllowed, null),
        KevaError.RequestTimeout => (StatusCodes.Status408RequestTimeout, null),
        KevaError.QuorumAtRisk => (StatusCodes.Status409Conflict, null),
        KevaError.MemberIsUp => (StatusCodes.Status409Conflict, null),
        KevaError.ChangeUnderWay => (StatusCodes.Status409Conflict, 1),
        KevaError.NoSession => (StatusCodes.Status409Conflict, null),
        KevaError.Locked => (StatusCodes.Status409Conflict, null),
        KevaError.NotAnInteger => (StatusCodes.Status409Conflict, null),
        KevaError.Overflow => (StatusCodes.Status409Conflict, null),
        KevaError.NotVersioned => (StatusCodes.Status409Conflict, null),
        KevaError.Compacted => (StatusCodes.Status410Gone, null),
        KevaError.IdempotencyKeyReused => (StatusCodes.Status422UnprocessableEntity, null),
        KevaError.UnknownRevision => (StatusCodes.Status422UnprocessableEntity, null),
        KevaError.PreconditionFailed => (StatusCodes.Status412PreconditionFailed, null),
        KevaError.KeyTooLarge => (StatusCodes.Status413PayloadTooLarge, null),
        KevaError.ValueTooLarge => (StatusCodes.Status413PayloadTooLarge, null),
        KevaError.AnswerTooLarge => (StatusCodes.Status413PayloadTooLarge, null),
        KevaError.UnsupportedMediaType => (StatusCodes.Status415UnsupportedMediaType, null),
        KevaError.NotLeader => (StatusCodes.Status421MisdirectedRequest, null),
        KevaError.WrongCluster => (StatusCodes.Status421MisdirectedRequest, null),
        KevaError.Busy => (StatusCodes.Status429TooManyRequests, 1),
        KevaError.Internal => (StatusCodes.Status500InternalServerError, null),
        KevaError.UpgradeNeeded => (StatusCodes.Status501NotImplemented, 1),
        KevaError.NoLeader => (StatusCodes.Status503ServiceUnavailable, 1),
        KevaError.Stopping => (StatusCodes.Status503ServiceUnavailable, 5),
        KevaError.Joining => (StatusCodes.Status503ServiceUnavailable, 1),
        KevaError.NotReady => (StatusCodes.Status503ServiceUnavailable, 1),
        KevaError.GossipUnavailable => (StatusCodes.Status503ServiceUnavailable, 1),
        KevaError.OutcomeUnknown => (StatusCodes.Status504GatewayTimeout, null),
        KevaError.DiskFull => (StatusCodes.Status507InsufficientStorage, null),
        KevaError.StoreFull => (StatusCodes.Status507InsufficientStorage, null),
        _ => throw new ArgumentOutOfRangeException(nameof(error), error, "an error without a row"),
    };
}
