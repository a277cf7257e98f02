using System.Net;
using Grpc.Core;
using Keva.Node.Base.Network;
using Keva.Node.Gateway;
using Keva.Node.Hosting;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Transport;

/// <summary>Decides whether the node serves a call, and with which token's rights.</summary>
internal sealed class Admission(FrontSetup node)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly TaskCompletionSource opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile KevaFailure closedReason = new(KevaError.NoLeader, "This node has not heard from a leader since its start.");

    /// <summary>Why the node serves no calls yet; null once it does.</summary>
    public KevaFailure? ClosedReason => opened.Task.IsCompleted ? null : closedReason;

    /// <summary>Waits until the node has caught up, and prepares the cluster for etcd's clients.</summary>
    /// <param name="report">Called with each new reason for which that fails.</param>
    public async Task OpenAsync(Action<string> report, CancellationToken stopping)
    {
        for (; !stopping.IsCancellationRequested; await Task.Delay(PollInterval, TimeProvider.System, CancellationToken.None))
        {
            if (!node.Services.View.IsReady || !node.Access.Tokens.AreConfirmed)
            {
                continue;
            }

            if (await node.Services.Ranges.OpenAsync() is not { } failure)
            {
                opened.SetResult();
                return;
            }

            if (failure != closedReason)
            {
                closedReason = failure;
                report(failure.Message);
            }
        }
    }

    /// <exception cref="RpcException">The call is refused.</exception>
    public async ValueTask AdmitAsync(Exchange exchange)
    {
        await CheckCallerAsync(exchange);
        if (ClosedReason is not null)
        {
            // etcd's clients use a node as soon as it accepts their connection, and they repeat no write. So wait instead of refusing.
            await opened.Task.WaitAsync(node.Http.Settings.LeaderWait, exchange.Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        ThrowIf(ClosedReason);
        ThrowIf(node.Services.View.Leader.IsNone && exchange.RequiresLeader, NoLeader);
        var tokens = node.Access.Tokens;
        if (!tokens.AreRequired || !exchange.Method!.NeedsToken)
        {
            // The rights of a cluster without tokens end with its first token.
            exchange.Revoked = tokens.Anonymous?.Revoked ?? CancellationToken.None;
            exchange.Call.Services = node.Services.MeteredBy(exchange.Call.Meter);
            ThrowIf(exchange.Method!.NeedsToken ? exchange.Connection?.AssignTo(exchange.Call.Meter.Caller, isOperator: false) : null);
            return;
        }

        var token = TokenOf(exchange, tokens);
        exchange.Call.Meter.Identify(token);
        ThrowIf(MissingRight.ForClient(token));
        ThrowIf(exchange.Connection?.AssignTo(exchange.Call.Meter.Caller, token is { IsAnonymous: false, Rights.MayOperate: true }));
        exchange.Call.Services = node.Services.For(token).MeteredBy(exchange.Call.Meter);
        exchange.Revoked = token.Revoked;
    }

    private async ValueTask CheckCallerAsync(Exchange exchange)
    {
        // No browser speaks gRPC, and some of etcd's clients send a list of endpoints as the host.
        var host = exchange.IsGrpc ? "" : exchange.Http.Request.Host.Host;
        if (await node.Admission.CheckAsync(CallerAddress.Of(exchange.Http.Connection.RemoteIpAddress), host) is { } refusal)
        {
            // etcd's own text for a missing right would hide the address and the remedy.
            var code = refusal.Error == KevaError.Forbidden ? StatusCode.PermissionDenied : StatusCode.Unavailable;
            throw new RpcException(new Status(code, refusal.Message));
        }
    }

    private AccessToken TokenOf(Exchange exchange, Tokens tokens)
    {
        var headers = exchange.Http.Request.Headers;
        if (((string?)headers["token"] ?? headers.Authorization) is { Length: > 0 } header)
        {
            var secret = TokenSecret.TryRead(header, out var withScheme) ? withScheme : header;
            return tokens.WithSecret(secret) ?? throw new RpcException(InvalidToken);
        }

        if (exchange.Http.Features.Get<ClientName>() is { } certified)
        {
            return tokens.Named(certified.Name) ?? throw new RpcException(PermissionDenied);
        }

        ThrowIf(tokens.Anonymous is null, NoToken);
        node.Access.Anonymous.Record(exchange.Http.Connection.RemoteIpAddress ?? IPAddress.None);
        return tokens.Anonymous!;
    }
}
