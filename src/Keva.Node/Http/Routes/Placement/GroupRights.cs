using Keva.Node.Gateway;
using Keva.Node.Http.Server;
using Keva.Node.Services.Access;
using Keva.Store.Layouts;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>The rights that a request needs beside those of its route.</summary>
internal static class GroupRights
{
    /// <summary>Returns null if the request may change the space or part with this name. A part has keys with any prefix.</summary>
    public static KevaFailure? CheckMayChange(HttpExchange exchange, byte[] name) =>
        exchange.Token is { } token ? MissingRight.ForPrefix(token, Home.IsPartName(name) ? [] : name, isWrite: true) : null;

    /// <summary>Returns null if the request may make the node poll all replicas.</summary>
    public static KevaFailure? CheckMayWait(HttpExchange exchange) =>
        exchange.Token is { Rights.MayOperate: false } token ? MissingRight.Named(token, "operate") : null;

    /// <summary>Returns null if the request may move keys.</summary>
    public static KevaFailure? CheckMayMoveKeys(HttpExchange exchange) =>
        exchange.Token is { Rights.IsAdmin: false } token ? MissingRight.Named(token, "admin") : null;
}
