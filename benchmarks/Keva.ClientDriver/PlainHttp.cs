using System.Net;
using Keva.Client;

namespace Keva.ClientDriver;

/// <summary>Sets keys as a program without Keva's client does: each request under way has a connection, and none is repeated.</summary>
internal sealed class PlainHttp : IDisposable
{
    // More connections would exhaust the driver's files and ports.
    private const int MaxUnderWay = 8000;

    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };
    private int underWay;

    /// <summary>Returns the error code, or null after a success.</summary>
    public async Task<string?> SetAsync(string node, string key, byte[] value)
    {
        try
        {
            if (Interlocked.Increment(ref underWay) > MaxUnderWay)
            {
                return "not_sent";
            }

            using var body = new ByteArrayContent(value);
            using var answer = await client.PutAsync($"{node}/v1/storage/key/{key}", body);
            return answer.StatusCode switch
            {
                _ when answer.IsSuccessStatusCode => null,
                HttpStatusCode.InternalServerError or HttpStatusCode.GatewayTimeout => "outcome_unknown",
                var status => FormattableString.Invariant($"status_{(int)status}"),
            };
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return KevaException.NoAnswer;
        }
        finally
        {
            Interlocked.Decrement(ref underWay);
        }
    }

    public void Dispose() => client.Dispose();
}
