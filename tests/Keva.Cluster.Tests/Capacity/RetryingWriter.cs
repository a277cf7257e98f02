using System.Net;
using System.Net.Sockets;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Capacity;

/// <summary>A connection that repeats each write until the node has accepted it, or has no capacity for it.</summary>
internal sealed class RetryingWriter(NodeUnderTest node) : IDisposable
{
    private BareHttpConnection? connection;

    /// <summary>Returns false if the node has answered 507.</summary>
    public async Task<bool> TrySetAsync(string key, byte[] value)
    {
        var request = BareHttpConnection.SetRequest(key, value);
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        while (true)
        {
            connection ??= await BareHttpConnection.OpenAsync(node.UserPort, deadline.Token);
            try
            {
                await connection.SendAsync(request, deadline.Token);
                var status = (HttpStatusCode)await connection.ReadAnswerAsync(deadline.Token);
                if (status is HttpStatusCode.OK or HttpStatusCode.InsufficientStorage)
                {
                    return status == HttpStatusCode.OK;
                }

                // On a busy machine, the leader may change.
                Assert.True((int)status is 429 or 503 or 504, $"the node has answered {status}");
            }
            catch (Exception exception) when (exception is IOException or SocketException)
            {
                // A busy node closes the connection instead of reading a long value. A dead node refuses the next connection.
                Dispose();
            }
        }
    }

    public void Dispose()
    {
        connection?.Dispose();
        connection = null;
    }
}
