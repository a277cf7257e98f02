using Keva.Node.Gateway;
using Keva.Node.Http.Answers;

namespace Keva.Node.Http.Server;

/// <summary>
/// A path, and a handler for each of its methods. If the path ends with a name in braces, the route serves all paths that begin with the
/// part before that name. The handler for GET also serves HEAD.
/// </summary>
internal sealed class HttpRoute
{
    private readonly (string Method, Func<HttpExchange, ValueTask> Handler)[] handlers;

    private readonly string? prefix;

    /// <param name="path">The path, exactly as clients send it, such as <c>/v1/cluster</c>.</param>
    /// <param name="access">Who may use the route.</param>
    /// <param name="handlers">
    /// The methods and their handlers. A handler sends its answer before its task ends. If it throws, the client gets the status 500.
    /// </param>
    public HttpRoute(string path, RouteAccess access, params (string Method, Func<HttpExchange, ValueTask> Handler)[] handlers)
    {
        Path = path;
        Access = access;
        prefix = path.IndexOf('{', StringComparison.Ordinal) is > 0 and var name ? path[..name] : null;
        this.handlers = handlers;
        Allow = string.Join(", ", handlers.SelectMany(handler => handler.Method == "GET" ? ["GET", "HEAD"] : new[] { handler.Method }));
    }

    /// <param name="handlers">Each handler either sends its answer and returns null, or returns a failure, which the route sends.</param>
    internal HttpRoute(string path, RouteAccess access, params (string Method, Func<HttpExchange, ValueTask<KevaFailure?>> Try)[] handlers)
        : this(path, access, [.. handlers.Select(handler => (handler.Method, SendingFailure(handler.Try)))])
    {
    }

    public string Path { get; }

    /// <summary>Who may use the route if the cluster uses tokens.</summary>
    public RouteAccess Access { get; }

    /// <summary>The methods, in the form of the <c>Allow</c> header.</summary>
    public string Allow { get; }

    /// <summary>Whether the path ends with a placeholder in braces, such as <c>{name}</c>.</summary>
    internal bool HasParameter => prefix is not null;

    internal bool IsMatch(ReadOnlySpan<char> path) =>
        prefix is not null && path.Length > prefix.Length && path.StartsWith(prefix, StringComparison.Ordinal);

    /// <summary>Returns the part of a request's path that fills the placeholder, still percent-encoded.</summary>
    internal ReadOnlySpan<char> ParameterIn(ReadOnlySpan<char> path) => path[prefix!.Length..];

    /// <summary>Returns the handler for the method; null if there is none.</summary>
    internal Func<HttpExchange, ValueTask>? HandlerOf(string method)
    {
        var served = method == "HEAD" ? "GET" : method;
        foreach (var (known, handler) in handlers)
        {
            if (known == served)
            {
                return handler;
            }
        }

        return null;
    }

    private static Func<HttpExchange, ValueTask> SendingFailure(Func<HttpExchange, ValueTask<KevaFailure?>> handler) => async exchange =>
    {
        if (await handler(exchange) is { } failure)
        {
            await exchange.SendErrorAsync(failure, failure.Error == KevaError.NotLeader ? exchange.Leader : null);
        }
    };
}
