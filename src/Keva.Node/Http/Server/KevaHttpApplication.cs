using Akka.Actor;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Memory.Usage;
using Keva.Node.Services.Usage;
using Keva.Node.Telemetry.Measuring;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Http.Server;

/// <summary>Kestrel calls this class directly for each request, without any middleware.</summary>
internal sealed class KevaHttpApplication(
    HttpRouter router,
    NodeHeaders nodeHeaders,
    NodeUsage usage,
    SharedLimit quota,
    BodySender sender,
    RequestMetrics? metrics,
    RequestsUnderWay requests,
    ILogger logger,
    CancellationToken closing) : IHttpApplication<HttpExchange>
{
    // After this many requests on one connection, yield the thread so that the thread pool's other work can run.
    private const int MaxRequestsInARow = 64;

    /// <summary>All paths that the application serves, and their methods.</summary>
    public IEnumerable<(string Path, string Allow)> ServedRoutes => router.ServedRoutes;

    /// <summary>Limits the requests that are in memory.</summary>
    public SharedLimit RequestBytes => quota;

    public HttpExchange CreateContext(IFeatureCollection contextFeatures)
    {
        var exchange = contextFeatures is IHostContextContainer<HttpExchange> connection
            ? connection.HostContext ??= new HttpExchange(usage, quota, sender, requests, metrics, closing)
            : new HttpExchange(usage, quota, sender, requests, metrics, closing);
        exchange.Begin(contextFeatures);
        return exchange;
    }

    public void DisposeContext(HttpExchange context, Exception? exception) => context.End();

    public async Task ProcessRequestAsync(HttpExchange context)
    {
        try
        {
            if (Turns.IsInTurn || context.Number % MaxRequestsInARow == 0)
            {
                // This thread may have just sent the previous answer and found the client's next request already waiting. Without a yield,
                // a client that keeps pipelining requests would occupy this thread forever. But the thread may belong to the journal, a
                // socket or the actors, which need it back.
                await Task.Yield();
            }

            nodeHeaders.AddTo(context.ResponseHeaders);
            ValueTask answered;
            using (requests.IsLowLoad ? Turns.BeginTurn() : default)
            {
                answered = router.DispatchAsync(context);
            }

            await answered;
        }
        catch (Exception exception) when (IsClientGone(context, exception))
        {
            // The client has disconnected, so there is nobody to answer.
        }
        catch (AskTimeoutException)
        {
            // Requests that change something never reach this catch block: their endpoints handle the timeout themselves, and say whether
            // the change may have happened.
            await AnswerFailureAsync(context, KevaError.NotReady, "This node did not answer in time; try again or another node.");
        }
        catch (Exception exception)
        {
            HttpLog.RequestFailed(logger, exception, context.Method, context.Target.PathAndQuery);
            await AnswerFailureAsync(context, KevaError.Internal, "This node failed to serve the request; its log says why.");
        }
    }

    // Kestrel fails a pending read of the body before it cancels the request's token.
    private static bool IsClientGone(HttpExchange exchange, Exception exception) =>
        exception is ConnectionResetException or ConnectionAbortedException or { InnerException: ConnectionAbortedException }
        || (exception is OperationCanceledException or IOException && exchange.Aborted.IsCancellationRequested);

    private ValueTask AnswerFailureAsync(HttpExchange exchange, KevaError error, string message)
    {
        if (exchange.HasResponseStarted)
        {
            exchange.Abort();
            return ValueTask.CompletedTask;
        }

        exchange.ResponseHeaders.Clear();
        nodeHeaders.AddTo(exchange.ResponseHeaders);
        BodyReader.LeaveUnread(exchange);
        return exchange.SendErrorAsync(error, message);
    }
}
