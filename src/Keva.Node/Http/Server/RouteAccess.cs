namespace Keva.Node.Http.Server;

/// <summary>Who may use a route if the cluster uses tokens.</summary>
internal enum RouteAccess
{
    /// <summary>Everybody, because the route reveals nothing about the cluster.</summary>
    Anyone,

    /// <summary>
    /// Any token, except tokens whose only permission is to read metrics. Used for routes on which a node reports its own state.
    /// </summary>
    Clients,

    /// <summary>
    /// The same tokens as <see cref="Clients"/>, for routes that read or write keys. The store then checks which keys the token may use.
    /// </summary>
    Keys,

    /// <summary>Tokens that may read metrics.</summary>
    Metrics,

    /// <summary>Tokens that may operate the cluster.</summary>
    Operators,

    /// <summary>Tokens that may do everything.</summary>
    Admins,

    /// <summary>
    /// The same tokens as <see cref="Admins"/>. While no admin token exists, the route also accepts the bootstrap secret, which is in a
    /// file on the node. The route checks access even if the cluster does not use tokens yet.
    /// </summary>
    Founders,

    /// <summary>Tokens that may download backups.</summary>
    Backups,

    /// <summary>Tokens that may see the cluster's state.</summary>
    Observers,

    /// <summary>Every valid token, whatever its rights.</summary>
    Tokens,

    /// <summary>The same tokens as <see cref="Operators"/>, and the bootstrap secret, which the node's supervisor can read.</summary>
    Supervisors,
}
