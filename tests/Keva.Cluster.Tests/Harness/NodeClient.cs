using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A member as <c>/v1/cluster</c> tells of it.</summary>
internal sealed record MemberResponse(
    string Id, string Name, string KevaAddress, string Role, string Status, long? MatchIndex, long? AppliedIndex, string? StateHash)
{
    /// <summary>Its status in Akka.Cluster; null if it is not in there.</summary>
    public string? Akka { get; init; }

    public bool IsVoter => Role is "leader" or "voter";
}

/// <summary>What <c>/v1/cluster</c> tells.</summary>
internal sealed record ClusterResponse(string? Leader, long Term, long CommitIndex, IReadOnlyList<MemberResponse> Members)
{
    public IEnumerable<string> Names => Members.Select(member => member.Name);

    public MemberResponse this[string name] => Members.Single(member => member.Name == name);
}

/// <summary>An ordinary HTTP client for one node. It does not follow redirects.</summary>
internal sealed class NodeClient(string url, ClientSide? side = null) : IDisposable
{
    private readonly HttpClient http = (side ?? new ClientSide()).CreateClient(TimeSpan.FromSeconds(20));

    /// <summary>The token to send with each request; null for none.</summary>
    public string? Token { get; set; }

    public void Dispose() => http.Dispose();

    public Task<Answer> SetAsync(string key, byte[] value) => SendAsync(HttpMethod.Put, PathOf(key), value);

    public Task<Answer> SetAsync(string key, string value) => SetAsync(key, Encoding.UTF8.GetBytes(value));

    public Task<Answer> GetAsync(string key, string query = "") => SendAsync(HttpMethod.Get, PathOf(key) + query);

    public Task<Answer> GetStaleAsync(string key) => GetAsync(key, "?consistency=stale");

    public Task<Answer> DeleteAsync(string key) => SendAsync(HttpMethod.Delete, PathOf(key));

    public Task<Answer> CommandAsync(string json, string contentType = "application/json") =>
        SendAsync(HttpMethod.Post, "/", Encoding.UTF8.GetBytes(json), contentType);

    public async Task<ClusterResponse> ClusterAsync()
    {
        var json = (await SendAsync(HttpMethod.Get, "/v1/cluster")).Json;
        return new ClusterResponse(
            json.GetProperty("leader").GetString(),
            json.GetProperty("term").GetInt64(),
            json.GetProperty("commit_index").GetInt64(),
            json.GetProperty("members").EnumerateArray().Select(ReadMember).ToArray());
    }

    public async Task<bool> IsReadyAsync() => (await SendAsync(HttpMethod.Get, "/health/ready")).IsSuccess;

    /// <summary>
    /// A node is ready a moment before a majority has confirmed the cluster's tokens, and refuses requests for keys with 503 until then.
    /// This request names no key, so it passes that check and does nothing else.
    /// </summary>
    public async Task<bool> KnowsTokensAsync() => (await GetAsync("")).Status != HttpStatusCode.ServiceUnavailable;

    /// <summary>Sends a request with the path exactly as given.</summary>
    public async Task<Answer> SendAsync(
        HttpMethod method,
        string path,
        byte[]? body = null,
        string? contentType = null,
        (string Name, string Value)? header = null,
        CancellationToken cancellation = default)
    {
        var target = new Uri(url + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(method, target);
        request.Headers.Authorization = Token is null ? null : new AuthenticationHeaderValue("Bearer", Token);
        if (header is var (name, value))
        {
            request.Headers.Add(name, value);
        }

        if (body is not null)
        {
            request.Content = new ByteArrayContent(body);
            request.Content.Headers.ContentType = contentType is null ? null : MediaTypeHeaderValue.Parse(contentType);
        }

        using var response = await http.SendAsync(request, cancellation);
        var headers = response.Headers.Concat(response.Content.Headers)
            .ToDictionary(one => one.Key, one => string.Join(", ", one.Value), StringComparer.OrdinalIgnoreCase);
        return new Answer(response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation), headers);
    }

    public static string PathOf(string key) => "/v1/storage/key/" + Uri.EscapeDataString(key);

    private static MemberResponse ReadMember(JsonElement member) =>
        new(
            member.GetProperty("id").GetString()!,
            member.GetProperty("name").GetString()!,
            member.GetProperty("keva_address").GetString()!,
            member.GetProperty("role").GetString()!,
            member.GetProperty("status").GetString()!,
            ReadNumber(member.GetProperty("match_index")),
            ReadNumber(member.GetProperty("applied_index")),
            member.GetProperty("state_hash").GetString())
        {
            Akka = member.GetProperty("akka").GetString(),
        };

    private static long? ReadNumber(JsonElement element) => element.ValueKind == JsonValueKind.Null ? null : element.GetInt64();
}
