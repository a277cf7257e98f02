using Grpc.Core;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Microsoft.AspNetCore.Http;

namespace Keva.Etcd.Calls;

/// <summary>Gives each error its gRPC status. Clients compare the whole text of the errors that etcd defines.</summary>
internal static class EtcdErrors
{
    public static readonly Status EmptyKey = Defined(StatusCode.InvalidArgument, "key is not provided");
    public static readonly Status ValueProvided = Defined(StatusCode.InvalidArgument, "value is provided");
    public static readonly Status LeaseProvided = Defined(StatusCode.InvalidArgument, "lease is provided");
    public static readonly Status KeyNotFound = Defined(StatusCode.InvalidArgument, "key not found");
    public static readonly Status DuplicateKey = Defined(StatusCode.InvalidArgument, "duplicate key given in txn request");
    public static readonly Status TooManyOperations = Defined(StatusCode.InvalidArgument, "too many operations in txn request");
    public static readonly Status RequestTooLarge = Defined(StatusCode.InvalidArgument, "request is too large");
    public static readonly Status NoToken = Defined(StatusCode.InvalidArgument, "user name is empty");
    public static readonly Status WrongPassword = Defined(StatusCode.InvalidArgument, "authentication failed, invalid user ID or password");
    public static readonly Status InvalidToken = Defined(StatusCode.Unauthenticated, "invalid auth token");
    public static readonly Status PermissionDenied = Defined(StatusCode.PermissionDenied, "permission denied");
    public static readonly Status AuthNotEnabled = Defined(StatusCode.FailedPrecondition, "authentication is not enabled");
    public static readonly Status LeaseExists = Defined(StatusCode.FailedPrecondition, "lease already exists");
    public static readonly Status LeaseNotFound = Defined(StatusCode.NotFound, "requested lease not found");
    public static readonly Status LeaseTtlTooLarge = Defined(StatusCode.OutOfRange, "too large lease TTL");
    public static readonly Status FutureRevision = Defined(StatusCode.OutOfRange, "mvcc: required revision is a future revision");
    public static readonly Status Busy = Defined(StatusCode.ResourceExhausted, "too many requests");
    public static readonly Status NoLeader = Defined(StatusCode.Unavailable, "no leader");
    public static readonly Status Stopping = Defined(StatusCode.Unavailable, "server stopped");
    public static readonly Status DeadlineExceeded = new(StatusCode.DeadlineExceeded, "context deadline exceeded");

    public static Status StatusOf(KevaFailure failure) => failure.Error switch
    {
        KevaError.BadRequest or KevaError.KeyTooLarge => Invalid(failure.Message),
        KevaError.ValueTooLarge => RequestTooLarge,
        KevaError.NotFound => KeyNotFound,
        KevaError.NoSession => LeaseNotFound,
        KevaError.Unauthenticated => NoToken,
        KevaError.Forbidden => PermissionDenied,
        KevaError.CrossOrigin => Own(StatusCode.PermissionDenied, failure.Message),
        KevaError.Compacted => Defined(StatusCode.OutOfRange, "mvcc: required revision has been compacted"),
        KevaError.Busy when failure == TransactionRefusals.TooManySessions => Own(StatusCode.ResourceExhausted, failure.Message),
        KevaError.Busy => Busy,
        KevaError.AnswerTooLarge => Own(StatusCode.ResourceExhausted, failure.Message),
        KevaError.DiskFull or KevaError.StoreFull => Defined(StatusCode.ResourceExhausted, "mvcc: database space exceeded"),
        KevaError.NoLeader or KevaError.NotLeader => NoLeader,
        KevaError.OutcomeUnknown => Defined(StatusCode.Unavailable, "request timed out"),
        KevaError.Stopping => Stopping,
        KevaError.Joining or KevaError.NotReady or KevaError.UpgradeNeeded => Own(StatusCode.Unavailable, failure.Message),
        _ => Own(StatusCode.Internal, failure.Message),
    };

    /// <summary>The status for the JSON gateway, and for the metrics.</summary>
    public static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.OK => StatusCodes.Status200OK,
        StatusCode.InvalidArgument or StatusCode.OutOfRange => StatusCodes.Status400BadRequest,
        StatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        StatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
        StatusCode.NotFound => StatusCodes.Status404NotFound,
        StatusCode.FailedPrecondition => StatusCodes.Status412PreconditionFailed,
        StatusCode.ResourceExhausted => StatusCodes.Status429TooManyRequests,
        StatusCode.Cancelled => StatusCodes.Status499ClientClosedRequest,
        StatusCode.Unimplemented => StatusCodes.Status501NotImplemented,
        StatusCode.Unavailable => StatusCodes.Status503ServiceUnavailable,
        StatusCode.DeadlineExceeded => StatusCodes.Status504GatewayTimeout,
        _ => StatusCodes.Status500InternalServerError,
    };

    /// <summary>An error for which etcd has no text.</summary>
    public static Status Own(StatusCode code, string sentence) => new(code, "keva: " + sentence);

    public static Status Invalid(string sentence) => Own(StatusCode.InvalidArgument, sentence);

    public static Status Unimplemented(string sentence) => Own(StatusCode.Unimplemented, sentence);

    public static void ThrowIf(bool isRefused, Status status)
    {
        if (isRefused)
        {
            throw new RpcException(status);
        }
    }

    public static void ThrowIf(KevaFailure? failure)
    {
        if (failure is not null)
        {
            throw new RpcException(StatusOf(failure));
        }
    }

    private static Status Defined(StatusCode code, string text) => new(code, "etcdserver: " + text);
}
