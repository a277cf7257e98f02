using System.Globalization;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Growing;

/// <summary>A program that was written for a cluster without spaces gets the same answers if its keys are in a space.</summary>
public sealed partial class SpaceAnswerTests(ITestOutputHelper output)
{
    // In all requests, @ stands for the prefix of the keys, and # for the entity tag that the last read has returned.
    private const string Key = "/v1/storage/key/@";
    private const string Keys = "/v1/storage/keys?prefix=@";
    private const string Txn = "/v1/storage/txn";

    private static readonly Request[] Requests =
    [
        new("GET", Key + "a"),
        new("PUT", Key + "a", "1"),
        new("GET", Key + "a"),
        new("HEAD", Key + "a"),
        new("GET", Key + "a?consistency=lease"),
        new("GET", Key + "a", Header: "If-None-Match: #"),
        new("GET", Key + "a?wait=100ms", Header: "If-None-Match: #"),
        new("PUT", Key + "a", "2", "If-Match: #"),
        new("PUT", Key + "a", "3", "If-Match: #"),
        new("GET", Key + "a?wait=10s", Header: "If-None-Match: #"),
        new("PUT", Key + "a", "4", "If-Match: \"999999999\", #"),
        new("PUT", Key + "a", "5", "If-None-Match: *"),
        new("POST", Key + "empty", ""),
        new("GET", Key + "empty"),
        new("PUT", Key + "dir/once", "1", "Idempotency-Key: @1"),
        new("PUT", Key + "dir/once", "1", "Idempotency-Key: @1"),
        new("PUT", Key + "dir/once", "2", "Idempotency-Key: @1"),
        new("PUT", Key + "dir/brief?ttl=1h", "1"),
        new("PATCH", Key + "dir/brief?ttl=2h"),
        new("PATCH", Key + "none?ttl=2h"),
        new("GET", Key + "dir/brief"),
        new("GET", Keys + "&values=true"),
        new("GET", Keys + "&limit=1"),
        new("GET", Keys + "&delimiter=/&after=@a"),
        new("POST", "/", """{"cmd":"set","key":"@c","val":"1"}"""),
        new("POST", "/", """{"cmd":"get","key":"@c"}"""),
        new("POST", "/", """{"cmd":"touch","key":"@c","ttl":"1h"}"""),
        new("POST", "/", """{"cmd":"list","key":"@"}"""),
        new("POST", "/", """{"cmd":"delete","key":"@c"}"""),
        new("POST", "/", """{"cmd":"delete","key":"@c"}"""),
        new("POST", Txn, """{"if":[{"key":"@a","val":"4"}],"then":[{"cmd":"set","key":"@t","val":"1"},{"cmd":"delete","key":"@empty"}]}"""),
        new("POST", Txn, """{"if":[{"key":"@a","val":"0"}],"then":[{"cmd":"delete","key":"@a"}],"else":[{"cmd":"get","key":"@t"}]}"""),
        new("POST", Txn, """{"then":[{"cmd":"get","key":"@dir/brief"},{"cmd":"get","key":"@none"}]}"""),
        new("DELETE", Key + "a"),
        new("DELETE", Key + "a"),
        new("DELETE", Keys),
        new("GET", Keys),
    ];

    [Fact]
    public async Task Every_node_answers_requests_for_a_space_like_requests_for_the_main_group()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        var first = cluster.Nodes[0].Client;
        var expected = await AnswersAsync(cluster, first, "plain/");
        Assert.DoesNotContain(expected, answer => answer.Contains("bad_request", StringComparison.Ordinal));

        // Each node of four lacks a replica of one of these spaces, and not all of them can have the cluster's leader as theirs.
        foreach (var space in (string[])["a/", "b/", "c/", "d/"])
        {
            Assert.True((await first.SendAsync(HttpMethod.Put, $"/v1/spaces/{space}")).IsSuccess);
            foreach (var node in cluster.Nodes)
            {
                var answers = await AnswersAsync(cluster, node.Client, $"{space}{node.Name}/");
                Assert.All(expected.Zip(answers), pair => Assert.True(pair.First == pair.Second, $"{pair.First}\n{pair.Second}"));
                await Eventually.BecomesTrueAsync(() => NamesLeaderAsync(node.Client, space), $"{node.Name} names the leader of {space}");
            }
        }
    }

    private static async Task<bool> NamesLeaderAsync(NodeClient node, string space)
    {
        var spaces = (await node.SendAsync(HttpMethod.Get, "/v1/spaces")).Json.GetProperty("spaces").EnumerateArray();
        var leader = spaces.Single(one => one.GetProperty("prefix").GetString() == space).GetProperty("leader").GetString();
        Answer[] answers = [await node.SetAsync(space + "x", "1"), await node.GetAsync(space + "x")];
        return answers.All(answer => answer.Headers["Keva-Leader"] == leader && answer.Headers.ContainsKey("Keva-Routed"));
    }

    private static async Task<List<string>> AnswersAsync(ClusterUnderTest cluster, NodeClient node, string prefix)
    {
        var (answers, tag, revisions) = (new List<string>(), "", new Dictionary<string, int>(StringComparer.Ordinal));
        foreach (var request in Requests)
        {
            var answer = await SendAsync(node, request);

            // The leader may change while the client follows the first redirect.
            for (var redirects = 0; redirects < 3 && answer.Headers.TryGetValue("Location", out var location); redirects++)
            {
                answer = await SendAsync(cluster.Nodes.Single(other => location == other.Url + "/").Client, request);
            }

            Assert.True(answer.Status < HttpStatusCode.InternalServerError, $"{request} under {prefix}: {answer}");
            tag = request.Method == "GET" ? answer.Headers.GetValueOrDefault("ETag", tag) : tag;
            answers.Add($"{request}: {Comparable(answer, prefix, revisions)}");
        }

        return answers;

        Task<Answer> SendAsync(NodeClient to, Request request) => to.SendAsync(
            new HttpMethod(request.Method),
            Fill(request.Target),
            request.Body is { } body ? Encoding.UTF8.GetBytes(Fill(body)) : null,
            header: request.Header?.Split(": ") is [var name, var value] ? (name, Fill(value)) : null);

        string Fill(string text) => text.Replace("@", prefix, StringComparison.Ordinal).Replace("#", tag, StringComparison.Ordinal);
    }

    /// <summary>The answer without its routing, with the keys' revisions numbered as they appear, and times in hours.</summary>
    private static string Comparable(Answer answer, string prefix, Dictionary<string, int> revisions)
    {
        var headers = answer.Headers
            .Where(header => header.Key is not ("Date" or "Content-Length" or "Keva-Node" or "Keva-Leader" or "Keva-Routed"))
            .Select(header => $"{header.Key}: {header.Value}")
            .Order(StringComparer.Ordinal);
        var text = $"{(int)answer.Status} {string.Join("; ", headers)} {answer.Text}".Replace(prefix, "@", StringComparison.Ordinal);

        // In a cluster with spaces, even a write that changes nothing raises the group's revision.
        text = OtherRevisions().Replace(text, "#");
        text = KeyRevisions().Replace(text, found =>
        {
            revisions.TryAdd(found.Value, revisions.Count);
            return $"#{revisions[found.Value]}";
        });
        text = Milliseconds().Replace(text, found => $"{long.Parse(found.Value, CultureInfo.InvariantCulture) / 1000}");
        return TimesToLive().Replace(text, found => $"{Math.Round(long.Parse(found.Value, CultureInfo.InvariantCulture) / 3600.0)}h");
    }

    [GeneratedRegex("""(?<=ETag: "|created":|revision is |, not )\d+""", RegexOptions.None, 1000)]
    private static partial Regex KeyRevisions();

    [GeneratedRegex("""(?<=Revision: |revision":)\d+""", RegexOptions.None, 1000)]
    private static partial Regex OtherRevisions();

    [GeneratedRegex("""(?<=ttl_ms":)\d+""", RegexOptions.None, 1000)]
    private static partial Regex Milliseconds();

    [GeneratedRegex("""(?<=Ttl: |ttl":|ttl_ms":)\d+""", RegexOptions.None, 1000)]
    private static partial Regex TimesToLive();

    private sealed record Request(string Method, string Target, string? Body = null, string? Header = null);
}
