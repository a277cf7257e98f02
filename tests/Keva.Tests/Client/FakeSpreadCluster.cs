using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using Keva.Client;
using Keva.Client.Requests.Writes;
using Keva.Client.Routing;

namespace Keva.Tests.Client;

/// <summary>
/// Imitates a cluster with three parts and the space <c>shop/</c>. Keys under <c>app/</c> are in the main group. The client is given only
/// the address of the node <c>door</c>, which leads nothing.
/// </summary>
internal sealed class FakeSpreadCluster : HttpMessageHandler
{
    public const string LinesPath = "/v1/storage/batch";

    private static readonly string[] Names = ["door", "host0", "host1", "host2", "host3"];

    public ManualTime Time { get; } = new();

    public ConcurrentQueue<RecordedRequest> Requests { get; } = new();

    public Dictionary<string, string> Leaders { get; } = new(StringComparer.Ordinal)
    {
        [""] = "host0",
        ["part:0"] = "host0",
        ["part:1"] = "host1",
        ["part:2"] = "host2",
        ["shop/"] = "host3",
    };

    /// <summary>If not, all keys are in the main group.</summary>
    public bool IsSpread { get; set; } = true;

    /// <summary>Runs before a node answers. It may wait, throw, or return another answer.</summary>
    public Func<RecordedRequest, CancellationToken, Task<HttpResponseMessage?>>? Before { get; set; }

    public IEnumerable<RecordedRequest> Calls => Requests.Where(seen => seen.Keys.Length > 0);

    public int Searches => Requests.Count(seen => seen.Path == "/v1/spread");

    public KevaClient CreateClient(string address = "http://door:3800", bool discovers = true) =>
        new(new KevaClientOptions { Addresses = address, Handler = this, DiscoverMembers = discovers }, Time);

    public string GroupOf(string key) => key switch
    {
        _ when !IsSpread || key.StartsWith("app/", StringComparison.Ordinal) => "",
        _ when key.StartsWith("shop/", StringComparison.Ordinal) => "shop/",
        _ => $"part:{KeyLayout.PartOf(key, 3)}",
    };

    public static HttpResponseMessage Cluster(string node, string id = "ours")
    {
        var members = Names.Select(
            name => new { id = name, name, role = "voter", status = "up", http_address = $"{name}:3800", tls = "off" });
        return FakeNodeHandler.Json(JsonSerializer.Serialize(new { cluster = "c", cluster_id = id, node, ready = true, members }));
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var seen = await RecordedRequest.ReadAsync(request, cancellationToken);
        Requests.Enqueue(seen);
        var other = Before is null ? null : await Before(seen, cancellationToken);
        var answer = other ?? seen.Path switch
        {
            "/v1/cluster" => Cluster(seen.Host),
            "/v1/spread" => Layout(),
            "/health/ready" => FakeNodeHandler.Json("{}"),
            LinesPath => FakeNodeHandler.Json(string.Concat(seen.Keys.Select(
                (_, index) => $$$"""{"index":{{{index}}},"status":200,"body":{"succeeded":true,"revision":7,"results":[]}}""" + "\n"))),
            _ => Answer(seen),
        };
        if (other is null || seen.Keys.Length > 0)
        {
            answer.Headers.Add("Keva-Cluster", "ours");
        }

        return answer;
    }

    /// <summary>Says in <see cref="EntryFormat"/> that each set has succeeded at revision 7.</summary>
    private static byte[] AnswerToSets(int count)
    {
        byte[] revision = [7, 0, 0, 0, 0, 0, 0, 0];
        byte[] result = [.. revision, .. revision, 0, 0];
        return [.. Enumerable.Repeat<byte>(1, count), .. Enumerable.Repeat(result, count).SelectMany(bytes => bytes)];
    }

    private HttpResponseMessage Layout()
    {
        var rules = IsSpread
            ? """[{"prefix":"","home":"parts"},{"prefix":"app/","home":"main"},{"prefix":"shop/","home":"space"}]"""
            : "[]";
        var groups = Leaders.Select(group => new { name = group.Key, leader = group.Value, leader_url = $"http://{group.Value}:3800" });
        return FakeNodeHandler.Json($$"""{"layout":1,"parts":3,"rules":{{rules}},"groups":{{JsonSerializer.Serialize(groups)}}}""");
    }

    private HttpResponseMessage Answer(RecordedRequest seen)
    {
        var groups = seen.Keys.Select(GroupOf).Distinct(StringComparer.Ordinal).ToArray();
        if (seen.Path == EntrySender.Path && groups.Length > 1)
        {
            return FakeNodeHandler.Refusal(HttpStatusCode.BadRequest, "bad_request");
        }

        var results = string.Join(',', seen.Keys.Select(key => $$"""{"val":"{{key}}","revision":7}"""));
        var answer = seen.Method == HttpMethod.Get ? FakeNodeHandler.Node(new StringContent(seen.Keys[0]))
            : seen.Path == EntrySender.Path ? FakeNodeHandler.Node(new ByteArrayContent(AnswerToSets(seen.Keys.Length)))
            : FakeNodeHandler.Json($$"""{"succeeded":true,"revision":7,"results":[{{results}}]}""");
        answer.Headers.Add("Keva-Leader", Leaders[groups[0]]);
        if (groups[0].Length > 0)
        {
            answer.Headers.Add("Keva-Routed", "true");
        }

        return answer;
    }

    /// <summary>A request that has reached the network.</summary>
    internal sealed record RecordedRequest(string Host, HttpMethod Method, string Path, string[] Keys)
    {
        public bool IsBatch { get; private init; }

        public string? Number { get; private init; }

        public string[] Answered { get; private init; } = [];

        public static async Task<RecordedRequest> ReadAsync(HttpRequestMessage request, CancellationToken cancellation)
        {
            const string KeyPath = "/v1/storage/key/";
            var path = request.RequestUri!.AbsolutePath;
            string[] keys = path.StartsWith(KeyPath, StringComparison.Ordinal) ? [Uri.UnescapeDataString(path[KeyPath.Length..])] : [];
            if (path is "/v1/storage/txn" or LinesPath)
            {
                var lines = (await request.Content!.ReadAsStringAsync(cancellation)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
                var steps = lines.SelectMany(line => JsonElement.Parse(line).GetProperty("then").EnumerateArray());
                keys = [.. steps.Select(step => step.GetProperty("key").GetString()!)];
            }
            else if (path == EntrySender.Path)
            {
                keys = KeysOfSets(await request.Content!.ReadAsByteArrayAsync(cancellation));
            }

            return new RecordedRequest(request.RequestUri.Host, request.Method, path, keys)
            {
                IsBatch = Header("Keva-Batch") == "true",
                Number = Header("Idempotency-Key"),
                Answered = Header("Idempotency-Answered")?.Split(',') ?? [],
            };

            string? Header(string name) => request.Headers.NonValidated.TryGetValues(name, out var value) ? value.ToString() : null;
        }

        /// <summary>Reads a body in <see cref="EntryFormat"/> whose calls are plain sets.</summary>
        private static string[] KeysOfSets(ReadOnlySpan<byte> body)
        {
            const int SkipBits = 16;
            const int BeforeKey = 3 + sizeof(long);
            List<string> keys = [];
            for (body = body[SkipBits..]; !body.IsEmpty; body = body[1..])
            {
                body = body[BeforeKey..];
                keys.Add(Encoding.UTF8.GetString(TakeField(ref body)));
                TakeField(ref body);
            }

            return [.. keys];
        }

        private static ReadOnlySpan<byte> TakeField(ref ReadOnlySpan<byte> rest)
        {
            var field = rest.Slice(sizeof(ushort), BinaryPrimitives.ReadUInt16LittleEndian(rest));
            rest = rest[(sizeof(ushort) + field.Length)..];
            return field;
        }
    }
}
