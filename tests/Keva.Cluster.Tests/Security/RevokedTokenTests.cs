using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Security;

/// <summary>Requests that are open on one node while another node revokes their token.</summary>
public sealed class RevokedTokenTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Revoking_a_token_ends_its_streams_and_its_unfinished_requests_on_both_ports()
    {
        await using var cluster = await EtcdConnection.StartClusterAsync(output, size: 2);
        var node = cluster.Nodes[0];
        var file = Path.Combine(cluster.DirectoryPath, "root");
        await node.DoAsync(
            "token", "create", "root", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory, "--output", file);
        var secret = await node.DoAsync("token", "create", "leaver", "--allow", "admin", "--token-file", file);
        using var handler = new SocketsHttpHandler { UseProxy = false, Expect100ContinueTimeout = Timeout.InfiniteTimeSpan };
        using var http = new HttpClient(handler) { BaseAddress = new Uri(node.Url) };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", secret.Trim());
        var etcd = $"http://{node.EtcdAddress}/v3";
        var revoked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Stream[] streams =
        [
            await http.GetStreamAsync("/v1/storage/watch"), await http.GetStreamAsync("/v1/cluster/events"),
            await http.GetStreamAsync("/v1/monitor"), await http.GetStreamAsync("/v1/dashboard"),
        ];
        using var watch = new HttpRequestMessage(HttpMethod.Post, $"{etcd}/watch");
        watch.Content = new StringContent("""{"create_request":{"key":"YQ=="}}""");
        using var events = await http.SendAsync(watch, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, events.StatusCode);
        http.DefaultRequestHeaders.ExpectContinue = true;
        using var token = new LateBody("""{"name":"late","allow":["admin"]}""", revoked.Task, isChunked: false);
        using var command = new LateBody("""{"cmd":"set","key":"a","val":"1"}""", revoked.Task, isChunked: true);
        using var put = new LateBody("""{"key":"YQ=="}""", revoked.Task, isChunked: false);
        var answers = Task.WhenAll(
            http.PostAsync("/v1/tokens", token), http.PostAsync("/", command), http.PostAsync($"{etcd}/kv/put", put));
        await Task.WhenAll(token.Admitted, command.Admitted, put.Admitted).WaitAsync(Eventually.Deadline);

        using var revocation = new HttpRequestMessage(HttpMethod.Delete, $"{cluster.Nodes[1].Url}/v1/tokens/leaver");
        revocation.Headers.Authorization = new AuthenticationHeaderValue("Bearer", (await File.ReadAllTextAsync(file)).Trim());
        Assert.Equal(HttpStatusCode.NoContent, (await http.SendAsync(revocation)).StatusCode);

        await Assert.AllAsync(
            streams, stream => Assert.ThrowsAnyAsync<IOException>(() => stream.CopyToAsync(Stream.Null).WaitAsync(Eventually.Deadline)));
        Assert.Contains("\"error\"", await events.Content.ReadAsStringAsync().WaitAsync(Eventually.Deadline), StringComparison.Ordinal);
        revoked.SetResult();
        Assert.All(await answers, answer => Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode));
    }

    /// <summary>A body that waits for the server's <c>100 Continue</c>, and then for the test.</summary>
    private sealed class LateBody(string text, Task release, bool isChunked) : HttpContent
    {
        // These spaces come first, so that the body meets the server's minimum data rate while it waits.
        private const int Spaces = 8 * 1024;

        private readonly TaskCompletionSource admitted = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Admitted => admitted.Task;

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(new string(' ', Spaces)));
            await stream.FlushAsync();
            admitted.SetResult();
            await release;
            await stream.WriteAsync(Encoding.ASCII.GetBytes(text));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = Spaces + text.Length;
            return !isChunked;
        }
    }
}
