namespace Keva.Client.Requests.Blocking;

/// <summary>Keeps connections open between requests, and closes the connections that are no longer used.</summary>
/// <param name="lifetime">The age at which a connection stops taking new requests.</param>
internal sealed class IdleConnectionPool(TimeSpan lifetime) : IDisposable
{
    /// <summary>
    /// The maximum number of idle connections per node. More connections can be in use at the same time, one for each thread, but the
    /// surplus is closed after use.
    /// </summary>
    private const int MaxPerNode = 64;

    private readonly Lock gate = new();
    private readonly List<(string Node, BlockingConnection Connection)> idle = [];
    private CancellationTokenSource? cleaning;
    private bool isDisposed;

    /// <summary>Returns the connection to this node that was used most recently; null if there is none.</summary>
    public BlockingConnection? TryTake(string node)
    {
        lock (gate)
        {
            var index = idle.FindLastIndex(each => each.Node == node);
            if (index < 0)
            {
                return null;
            }

            var connection = idle[index].Connection;
            idle.RemoveAt(index);
            return connection;
        }
    }

    public void Return(string node, BlockingConnection connection)
    {
        lock (gate)
        {
            if (!isDisposed && idle.Count(each => each.Node == node) < MaxPerNode)
            {
                idle.Add((node, connection));
                cleaning ??= StartCleaning();
                return;
            }
        }

        connection.Dispose();
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            cleaning?.Dispose();
            idle.ForEach(each => each.Connection.Dispose());
            idle.Clear();
        }
    }

    private CancellationTokenSource StartCleaning()
    {
        // Unlike a Timer, a CancellationTokenSource does not keep the execution context of the current request alive.
        var timer = new CancellationTokenSource(lifetime);
        timer.Token.UnsafeRegister(static connections => ((IdleConnectionPool)connections!).Clean(), this);
        return timer;
    }

    private void Clean()
    {
        lock (gate)
        {
            idle.RemoveAll(each =>
            {
                var isUsable = each.Connection.IsUsable(lifetime);
                if (!isUsable)
                {
                    each.Connection.Dispose();
                }

                return !isUsable;
            });
            cleaning?.Dispose();
            cleaning = idle.Count > 0 ? StartCleaning() : null;
        }
    }
}
