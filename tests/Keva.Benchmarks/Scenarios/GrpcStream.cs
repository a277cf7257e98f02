using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using Keva.LoadGenerator.Grpc;

namespace Keva.Benchmarks.Scenarios;

/// <summary>One gRPC call with messages in both directions. It does not decode them, so the client costs little processor time.</summary>
internal sealed class GrpcStream : IDisposable
{
    private const int PrefixBytes = 5;

    private readonly Pipe requests = new();
    private readonly HttpRequestMessage request;
    private readonly Task<HttpResponseMessage> response;
    private readonly byte[] prefix = new byte[PrefixBytes];
    private byte[] buffer = [];
    private Stream? answers;

    /// <param name="only">The one request of a call that is no stream.</param>
    public GrpcStream(HttpClient client, string path, byte[]? only = null)
    {
        request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "TE", "trailers" } },
            Content = only is null ? new OpenContent(requests.Reader) : new ByteArrayContent(GrpcMessage.Wrap(only)),
        };
        request.Content.Headers.Add("Content-Type", GrpcMessage.ContentType);
        response = client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    public async Task SendAsync(byte[] message) => await requests.Writer.WriteAsync(GrpcMessage.Wrap(message));

    /// <summary>The result is valid until the next call.</summary>
    public async Task<ReadOnlyMemory<byte>> ReceiveAsync()
    {
        answers ??= await (await response).Content.ReadAsStreamAsync();
        await answers.ReadExactlyAsync(prefix);
        var length = BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1));
        buffer = buffer.Length < length ? new byte[length] : buffer;
        await answers.ReadExactlyAsync(buffer.AsMemory(0, length));
        return buffer.AsMemory(0, length);
    }

    public void Dispose()
    {
        requests.Writer.Complete();
        answers?.Dispose();
        request.Dispose();
    }

    private sealed class OpenContent(PipeReader messages) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            for (var isOver = false; !isOver;)
            {
                var read = await messages.ReadAsync();
                foreach (var chunk in read.Buffer)
                {
                    await stream.WriteAsync(chunk);
                }

                await stream.FlushAsync();
                messages.AdvanceTo(read.Buffer.End);
                isOver = read.IsCompleted;
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
