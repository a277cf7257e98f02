using System.Globalization;
using System.Text.Json;

namespace Keva.Client.Requests;

/// <summary>An error that a node has returned.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">The name of the error; empty if the answer contains none.</param>
/// <param name="Message">A description for people.</param>
internal sealed record Refusal(int Status, string Code, string Message)
{
    private const int MaxBytes = 64 * 1024;

    public static async Task<Refusal> ReadAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        using var whole = response;
        await response.Content.LoadIntoBufferAsync(MaxBytes, cancellation).ConfigureAwait(false);
        return Read((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
    }

    /// <param name="status">The HTTP status.</param>
    /// <param name="body">The body of the answer.</param>
    public static Refusal Read(int status, ReadOnlyMemory<byte> body)
    {
        try
        {
            using var json = JsonDocument.Parse(body);
            return new Refusal(
                status, json.RootElement.GetProperty("code").GetString() ?? "", json.RootElement.GetProperty("error").GetString() ?? "");
        }
        catch (Exception exception) when (exception is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return new Refusal(status, "", string.Create(CultureInfo.InvariantCulture, $"The node answered with status {status}."));
        }
    }

    public KevaException ToException() => new(Code, Message) { Status = Status };
}
