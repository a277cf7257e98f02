namespace Keva.Client.Requests;

/// <summary>Sends requests to routes that nodes of older releases lack.</summary>
internal static class NewRoutes
{
    /// <summary>The route itself must never answer <c>not_found</c>.</summary>
    /// <param name="lack">Completes the sentence "The node runs a release that …".</param>
    /// <exception cref="KevaException"><c>upgrade_needed</c>: the node lacks the route.</exception>
    public static async Task<NodeAnswer> AskNewRouteAsync(
        this Requester requester, NodeRequest request, string lack, CancellationToken cancellation)
    {
        try
        {
            return await requester.AskAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (KevaException exception) when (exception.Code == "not_found")
        {
            throw new KevaException("upgrade_needed", $"The node runs a release that {lack}.") { Status = exception.Status };
        }
    }
}
