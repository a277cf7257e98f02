namespace Keva.Node.Gateway;

/// <summary>All errors that a client may need to handle. <c>ErrorMap</c> contains the HTTP status of each.</summary>
public enum KevaError
{
    /// <summary>
    /// Returned when the node cannot understand the request: its JSON, its key, a parameter, or the command in the body of <c>POST /</c>.
    /// </summary>
    BadRequest,

    /// <summary>Returned when the key of a <c>POST /</c> request does not exist, or when the requested URL path does not exist.</summary>
    NotFound,

    /// <summary>Returned when the path does not support the method.</summary>
    MethodNotAllowed,

    /// <summary>Returned when the body has a media type that the route does not support.</summary>
    UnsupportedMediaType,

    /// <summary>Returned when a browser sends a write on behalf of a web page from another site.</summary>
    CrossOrigin,

    /// <summary>Returned when the body arrived too slowly, or stopped arriving. Nothing was done.</summary>
    RequestTimeout,

    /// <summary>Returned when the key is longer than the limit.</summary>
    KeyTooLarge,

    /// <summary>Returned when the value is longer than the limit. The node stops reading the body at the limit.</summary>
    ValueTooLarge,

    /// <summary>Returned when only the leader may serve the request and this node is not the leader.</summary>
    NotLeader,

    /// <summary>Returned when too many bytes are waiting to be committed or applied. Nothing was done.</summary>
    Busy,

    /// <summary>Returned when no leader was found before the request timed out. Nothing was done.</summary>
    NoLeader,

    /// <summary>
    /// Returned when a membership change would leave so few voters that the cluster could not survive another failure. Nothing was done.
    /// </summary>
    QuorumAtRisk,

    /// <summary>
    /// Returned when an operator's request to remove a member applies only to a failed member, but the member still answers. Nothing was
    /// done.
    /// </summary>
    MemberIsUp,

    /// <summary>Returned when the request timed out waiting for another membership change to finish. Nothing was done.</summary>
    ChangeUnderWay,

    /// <summary>Returned while this node is stopping. Nothing was done.</summary>
    Stopping,

    /// <summary>
    /// Returned while this node is not yet part of a cluster. Also returned by a node that has just started and has not caught up with the
    /// cluster yet. Such a node still serves stale reads. Nothing was done.
    /// </summary>
    Joining,

    /// <summary>
    /// Returned by the readiness check while this node catches up; meanwhile, the node still serves requests. Also returned when
    /// the node itself was too slow to answer. Nothing was done.
    /// </summary>
    NotReady,

    /// <summary>Returned when the node's gossip layer cannot serve the request now. Nothing was done.</summary>
    GossipUnavailable,

    /// <summary>
    /// Returned when a write was sent to the cluster, and no answer came in time. The write may or may not have happened.
    /// </summary>
    OutcomeUnknown,

    /// <summary>Returned when the disk is full or read-only. Nothing was done.</summary>
    DiskFull,

    /// <summary>Returned when the request fails because of a bug in Keva.</summary>
    Internal,

    /// <summary>Returned when a condition of a write does not hold. Nothing was done.</summary>
    PreconditionFailed,

    /// <summary>
    /// Returned when the request needs a kind of Raft log command that some member cannot read, because that member runs an older release.
    /// Nothing was done.
    /// </summary>
    UpgradeNeeded,

    /// <summary>Returned when a request tries to bind a key to a session that has ended or never existed. Nothing was done.</summary>
    NoSession,

    /// <summary>Returned when the same idempotency key is used for a different request. Nothing was done.</summary>
    IdempotencyKeyReused,

    /// <summary>
    /// Returned when the request's wait time has run out and another session still holds the lock. The request has been removed from the
    /// lock's queue.
    /// </summary>
    Locked,

    /// <summary>Returned when a watch asks to resume at a revision whose changes are no longer kept.</summary>
    Compacted,

    /// <summary>Returned when a request has no valid token. Nothing was done.</summary>
    Unauthenticated,

    /// <summary>Returned when the token of a request lacks a right, or the node does not admit the client. Nothing was done.</summary>
    Forbidden,

    /// <summary>
    /// Returned when an answer is too large to be stored under its idempotency key, or too large to be sent from one node to another. The
    /// request may have taken effect.
    /// </summary>
    AnswerTooLarge,

    /// <summary>Returned when a write would add data, and a node that holds the key has reached its limit. Nothing was done.</summary>
    StoreFull,

    /// <summary>Returned when an increment meets a value that is not a 64-bit integer. Nothing was done.</summary>
    NotAnInteger,

    /// <summary>Returned when the result of an increment would not fit in a 64-bit integer. Nothing was done.</summary>
    Overflow,

    /// <summary>Returned when a write must follow a revision that the cluster has not reached. Nothing was done.</summary>
    UnknownRevision,

    /// <summary>Returned when a request is meant for another cluster. Nothing was done.</summary>
    WrongCluster,

    /// <summary>Returned when a request needs the versions of a key, and no rule keeps them. Nothing was done.</summary>
    NotVersioned,
}
