using Microsoft.Extensions.Http;
using Microsoft.Extensions.ServiceDiscovery;

namespace Keva.ServiceDiscovery.Resolving;

/// <summary>Arranges the handlers of an <see cref="HttpClient"/>, in whatever order the application has added them.</summary>
internal static class HandlerOrder
{
    /// <summary>
    /// Each call of <c>AddServiceDiscovery</c> adds a handler that resolves names. A second such handler would resolve the result of the
    /// first. And a later handler that retries would send each attempt to the same instance.
    /// </summary>
    public static void ResolveOnceAndLast(HttpMessageHandlerBuilder builder)
    {
        var resolvers = builder.AdditionalHandlers.Where(Resolves).ToList();
        if (resolvers is [var kept, .. var surplus])
        {
            resolvers.ForEach(resolver => builder.AdditionalHandlers.Remove(resolver));
            surplus.ForEach(static resolver => resolver.Dispose());
            builder.AdditionalHandlers.Add(kept);
        }
    }

    // The handler's type is not public, but its package has no other delegating handler.
    private static bool Resolves(DelegatingHandler handler) => handler.GetType().Assembly == typeof(ServiceEndpointResolver).Assembly;
}
