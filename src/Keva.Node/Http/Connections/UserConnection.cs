using System.IO.Pipelines;
using System.Net;
using Keva.Node.Gateway;
using Keva.Node.Memory.Usage;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Keva.Node.Http.Connections;

/// <summary>Where a connection lies, compared with the limit.</summary>
internal enum ConnectionPlace
{
    BelowLimit,
    Reserve,

    /// <summary>The end of the reserve, which serves only probes and operators.</summary>
    LastOfReserve,
}

/// <summary>
/// A user's connection. It counts towards the connection limit until its socket is closed. A connection in the reserve is on probation: it
/// must send a request at once, and it ends after that request, unless <see cref="AssignTo"/> lets it stay.
/// </summary>
internal sealed class UserConnection : ConnectionContext
{
    private static readonly TimeSpan FirstRequestTimeout = TimeSpan.FromSeconds(2);

    private readonly ConnectionContext inner;
    private readonly UserConnections connections;
    private readonly ConnectionPlace place;
    private readonly ITimer? silence;
    private readonly Lock gate = new();

    // Null while the connection is on probation.
    private volatile Caller? holder;
    private bool isReleased;

    /// <param name="address">Holds the connection until a request shows a token.</param>
    public UserConnection(ConnectionContext inner, UserConnections connections, ConnectionPlace place, Caller address)
    {
        (this.inner, this.connections, this.place) = (inner, connections, place);
        inner.Features.Set(this);
        if (place == ConnectionPlace.BelowLimit)
        {
            connections.Limit.Take(holder = address, 1);
        }
        else
        {
            silence = TimeProvider.System.CreateTimer(_ => inner.Abort(), state: null, FirstRequestTimeout, Timeout.InfiniteTimeSpan);
        }
    }

    public bool IsOnProbation => holder is null;

    public override IDuplexPipe Transport { get => inner.Transport; set => inner.Transport = value; }

    public override string ConnectionId { get => inner.ConnectionId; set => inner.ConnectionId = value; }

    public override IFeatureCollection Features => inner.Features;

    public override IDictionary<object, object?> Items { get => inner.Items; set => inner.Items = value; }

    public override CancellationToken ConnectionClosed { get => inner.ConnectionClosed; set => inner.ConnectionClosed = value; }

    public override EndPoint? LocalEndPoint { get => inner.LocalEndPoint; set => inner.LocalEndPoint = value; }

    public override EndPoint? RemoteEndPoint { get => inner.RemoteEndPoint; set => inner.RemoteEndPoint = value; }

    /// <summary>The headers of a request have arrived.</summary>
    public void OnRequest() => silence?.Dispose();

    /// <summary>Counts the connection for the sender of a request for keys. Returns the refusal if the connection may not stay.</summary>
    /// <param name="isOperator">Whether the sender has shown a token with the right <c>operate</c>.</param>
    public KevaFailure? AssignTo(Caller caller, bool isOperator)
    {
        if (ReferenceEquals(holder, caller))
        {
            return null;
        }

        lock (gate)
        {
            var limit = connections.Limit;
            if (IsOnProbation && (limit.WouldHoldMost(caller, 1) || (place == ConnectionPlace.LastOfReserve && !isOperator)))
            {
                return new KevaFailure(
                    KevaError.Busy,
                    $"This node has too many connections, and {caller} has {caller.Held(Resource.Connections)} of them. Nothing was done. "
                    + "Close connections or watches, or ask another node.");
            }

            if (!isReleased)
            {
                GiveBack();
                limit.Take(holder = caller, 1);
            }

            return null;
        }
    }

    public override void Abort(ConnectionAbortedException abortReason) => inner.Abort(abortReason);

    public override async ValueTask DisposeAsync()
    {
        // This waits for a running callback, which must not abort a connection that is disposed of.
        await (silence?.DisposeAsync() ?? ValueTask.CompletedTask);
        await inner.DisposeAsync();
        lock (gate)
        {
            if (!isReleased)
            {
                isReleased = true;
                GiveBack();
                connections.Release();
            }
        }
    }

    private void GiveBack()
    {
        if (holder is { } former)
        {
            connections.Limit.GiveBack(former, 1);
        }
    }
}
