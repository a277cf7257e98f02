using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Keva.Etcd.Calls;
using Keva.Node.Base.Tracing;
using Keva.Node.Contracts;
using Keva.Node.Hosting;
using Keva.Node.Http.Connections;
using Keva.Node.Http.Server;
using Keva.Node.Services.Usage;
using Keva.Node.Telemetry.Measuring;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Keva.Etcd.Transport;

/// <summary>The HTTP side of one call: its method, its errors, its metrics and its span.</summary>
internal sealed class Exchange : IDisposable
{
    public const string GrpcType = "application/grpc";

    private const string JsonType = "application/json";

    // A message is in memory as objects and as bytes. JSON also has it in base 64, in several strings of UTF-16.
    private const int GrpcCost = 2;
    private const int JsonCost = 8;

    private readonly long began = Stopwatch.GetTimestamp();
    private readonly Activity? trace;
    private readonly Lock gate = new();
    private bool isCounted;
    private bool isOver;

    public Exchange(HttpContext http, FrontSetup node, AnswerBudget budget, CancellationToken stopping)
    {
        Http = http;
        Stopping = stopping;
        IsGrpc = http.Request.ContentType?.StartsWith(GrpcType, StringComparison.OrdinalIgnoreCase) == true;
        Method = (IsGrpc ? MethodTable.ByGrpcPath : MethodTable.ByJsonPath).GetValueOrDefault(http.Request.Path.Value ?? "");
        var meter = new RequestMeter(node.Services.Usage, http.Connection.RemoteIpAddress ?? IPAddress.None);
        (Connection = http.Features.Get<UserConnection>())?.OnRequest();
        Call = new EtcdCall(node, meter, budget, IsGrpc ? GrpcCost : JsonCost, Abort) { SendsChunks = IsGrpc };
        trace = KevaActivity.HasListeners ? RequestTrace.Begin(http.Request.Method, http.Request.Headers) : null;

        // Hide the timeout from the gRPC library, which would complete the answer while a stream is still writing to it.
        Timeout = GrpcTimeout.Parse(http.Request.Headers.GrpcTimeout.ToString());
        http.Request.Headers.GrpcTimeout = default;

        // etcd's clients do not repeat a refused write, so it waits long. A slow group may triple this time.
        meter.Patience = new Patience(Timeout > TimeSpan.Zero ? Timeout / 4 : null, http.RequestAborted);
        http.Features.Set(this);
        node.Metrics?.Started();
    }

    public HttpContext Http { get; }

    public EtcdCall Call { get; }

    public UserConnection? Connection { get; }

    /// <summary>Null if Keva serves no call at this path.</summary>
    public EtcdMethod? Method { get; }

    public bool IsGrpc { get; }

    /// <summary>How long the client lets a stream or a waiting call last.</summary>
    public TimeSpan Timeout { get; }

    /// <summary>Cancelled when the node stops.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Cancelled when the rights with which the call was admitted end.</summary>
    public CancellationToken Revoked { get; set; }

    /// <summary>Whether the client prefers an error to a node without a leader.</summary>
    public bool RequiresLeader => Http.Request.Headers[IsGrpc ? "hasleader" : "Grpc-Metadata-hasleader"] == "true";

    /// <summary>The status with which gRPC has ended the call.</summary>
    public Status GrpcStatus => Http.Features.Get<IServerCallContextFeature>()?.ServerCallContext.Status
        ?? EtcdErrors.Invalid("The request is not a call of gRPC.");

    public static Exchange FromContext(ServerCallContext context) => context.GetHttpContext().Features.GetRequiredFeature<Exchange>();

    /// <summary>Counts the call once. A stream counts when it begins.</summary>
    public void Count(StatusCode code)
    {
        if (!isCounted)
        {
            isCounted = true;
            var route = Method?.GrpcPath ?? RequestMetrics.NoRoute;

            // The client has chosen its deadline, so a timeout is no error of the node.
            var status = EtcdErrors.HttpStatusOf(code == StatusCode.DeadlineExceeded ? StatusCode.Cancelled : code);
            Call.Node.Metrics?.Answered(Http.Request.Method, route, status, began, Call.OnlyReads || Method?.OnlyReads == true);
            var method = RequestMetrics.MethodLabel(Http.Request.Method);
            Call.Meter.Count(method, route, status);
            Call.Meter.OnAnswered(method, route, status, Call.Bytes, Call.Ended.CanBeCanceled ? default : Stopwatch.GetElapsedTime(began));
            if (trace is not null)
            {
                RequestTrace.Answered(trace, Http.Request.Method, route, status);
            }
        }
    }

    public Task SendJsonAsync(string json, StatusCode code = StatusCode.OK) => SendTextAsync(json, code, JsonType);

    public Task SendTextAsync(string text, StatusCode code, string type = "text/plain; charset=utf-8")
    {
        Count(code);
        Http.Response.StatusCode = EtcdErrors.HttpStatusOf(code);
        Http.Response.ContentType = type;
        Http.Response.ContentLength = Encoding.UTF8.GetByteCount(text);
        return Http.Response.WriteAsync(text, CancellationToken.None);
    }

    /// <summary>Some clients parse each chunk of HTTP by itself. So a message of a stream must be one write.</summary>
    public Task SendJsonLineAsync(string name, string json)
    {
        Http.Response.ContentType ??= JsonType;
        return Http.Response.Body.WriteAsync(Encoding.UTF8.GetBytes($"{{\"{name}\":{json}}}\n"), CancellationToken.None).AsTask();
    }

    public Task SendErrorAsync(Status status)
    {
        Count(status.StatusCode);
        var code = (int)status.StatusCode;
        var text = status.Detail;
        if (IsGrpc)
        {
            Http.Response.ContentType = GrpcType;
            Http.Response.Headers.GrpcStatus = code.ToString(CultureInfo.InvariantCulture);
            Http.Response.Headers.GrpcMessage = GrpcMessageHeader.Encode(text);
            return Task.CompletedTask;
        }

        var error = new JsonObject { ["error"] = text, ["message"] = text, ["code"] = code };
        if (!Http.Response.HasStarted)
        {
            return SendJsonAsync(error.ToJsonString(), status.StatusCode);
        }

        var httpStatus = EtcdErrors.HttpStatusOf(status.StatusCode);
        error["grpc_code"] = code;
        error["http_code"] = httpStatus;
        error["http_status"] = ReasonPhrases.GetReasonPhrase(httpStatus);
        return SendJsonLineAsync("error", error.ToJsonString());
    }

    /// <summary>Any thread may call this. After the call, Kestrel uses the same context for another client's request.</summary>
    public void Abort()
    {
        lock (gate)
        {
            if (!isOver)
            {
                Http.Abort();
            }
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isOver = true;
        }

        Count(StatusCode.Cancelled);
        Call.Dispose();
        if (Connection is { IsOnProbation: true })
        {
            Connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }

        Call.Node.Metrics?.Ended();
        trace?.Dispose();
    }
}
