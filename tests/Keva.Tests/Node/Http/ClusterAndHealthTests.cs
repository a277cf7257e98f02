using System.Text.Json;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Routes.Cluster;
using Keva.Node.Http.Server;

namespace Keva.Tests.Node.Http;

public sealed class ClusterAndHealthTests
{
    [Fact]
    public async Task The_cluster_route_returns_the_documented_JSON_fields()
    {
        await using var gateway = await TestGateway.StartAsync();
        var view = Views.Leading("host2");
        gateway.Service.View = (view with
        {
            Members =
            [
                view.Members[0],
                view.Members[1],
                view.Members[2] with { Role = MemberRole.Learner, Status = MemberStatus.Joining, Version = null },
            ],
        }).WithHealth();

        var response = await gateway.SendAsync("GET", "/v1/cluster");

        Assert.Equal((200, "application/json"), (response.Status, response.Headers["content-type"]));
        Assert.Equal(
            """
            {"cluster":"demo","leader":"host2","term":4,"commit_index":17,"applied_index":16,"cluster_id":"00000000000000aa","node":"host1","ready":true,"not_ready_reason":null,"command_version":16,"upgrade_waits_for":[],"members":[
            {"id":"0000000000000001","name":"host1","keva_address":"127.0.0.1:3700","http_address":"127.0.0.1:3800","role":"voter","status":"up","match_index":17,"applied_index":16,"state_hash":"0123456789abcdef","version":"1.0.0","akka":null,"tls":null,"standing":"serves","used_bytes":null,"max_bytes":null},
            {"id":"0000000000000002","name":"host2","keva_address":"127.0.0.1:3701","http_address":"127.0.0.1:3801","role":"leader","status":"up","match_index":17,"applied_index":16,"state_hash":"0123456789abcdef","version":"1.0.0","akka":null,"tls":null,"standing":"serves","used_bytes":null,"max_bytes":null},
            {"id":"0000000000000003","name":"host3","keva_address":"127.0.0.1:3702","http_address":"127.0.0.1:3802","role":"learner","status":"joining","match_index":null,"applied_index":null,"state_hash":null,"version":null,"akka":null,"tls":null,"standing":"unknown","used_bytes":null,"max_bytes":null}],
            "health":{"judged_by":"host2","voters":2,"serving":2,"needed":2,"survives":0,"has_quorum":true,"may_stop":["host3"],"broken_links":[],"sentence":"2 of 2 voters serve, 2 are needed: survives no more failure","problems":[],"to_do":["any failure stops writes: add nodes until there are 3 voters (keva start --join 127.0.0.1:3700)"],"to_do_kinds":["remark"],"advice":[{"kind":"remark","text":"Any failure stops writes: add nodes until there are 3 voters (keva start --join 127.0.0.1:3700)."}]},"node_id":"0000000000000001","full_voters":[]}
            """.ReplaceLineEndings(""),
            response.Text);
    }

    [Fact]
    public void Advice_comes_as_sentences_that_keep_names_and_commands_as_they_are()
    {
        var spaces = new SpaceSummary { Count = 1, WithoutQuorum = 1, Lost = 1, Needed = ["host1"], Leaving = ["db. one; two"] };

        var status = ClusterStatus.OfGroup(Views.Leading("host1").WithHealth());
        var advice = HealthModels.ToModel(status.Overall with { Spaces = spaces }).Advice!;

        Assert.Equal(["step", "step", "warning", "warning"], advice.Select(one => one.Kind));
        Assert.Equal(["keva cluster repair", null, null, null], advice.Select(one => one.Command));
        Assert.StartsWith("db. one; two is leaving", advice[1].Text, StringComparison.Ordinal);
        Assert.Equal("For now, do not stop host1.", advice[2].Text);
    }

    [Fact]
    public async Task The_cluster_route_answers_without_a_leader()
    {
        await using var gateway = await TestGateway.StartAsync();
        gateway.Service.View = Views.Leaderless;

        var response = await gateway.SendAsync("GET", "/v1/cluster");

        Assert.Equal(200, response.Status);
        Assert.Contains("\"leader\":null", response.Text, StringComparison.Ordinal);
        Assert.False(response.Headers.ContainsKey("keva-leader"));
    }

    [Fact]
    public async Task A_node_is_ready_when_a_leader_is_known_and_it_has_caught_up()
    {
        await using var gateway = await TestGateway.StartAsync();

        var ready = await gateway.SendAsync("GET", "/health/ready");
        Assert.Equal((200, """{"status":"ready"}"""), (ready.Status, ready.Text));

        var view = Views.Leading("host2");
        foreach (var (changed, code, reason) in new[]
                 {
                     (Views.Leaderless with { IsReady = false }, "no_leader", "leader"),
                     (view with { IsReady = false }, "not_ready", "caught up"),
                     (view with { IsReady = false, NotReadyReason = "Replaying 7 of 9." }, "not_ready", "7 of 9"),
                     (view with { IsStopping = true }, "stopping", "stopping"),
                 })
        {
            gateway.Service.View = changed;
            var response = await gateway.SendAsync("GET", "/health/ready");

            Assert.Equal((503, code), (response.Status, response.Error.Code));
            Assert.Contains(reason, response.Error.Sentence, StringComparison.Ordinal);
            var live = await gateway.SendAsync("GET", "/health/live");
            Assert.Equal((200, """{"status":"live"}"""), (live.Status, live.Text));
        }
    }

    [Theory]
    [InlineData("/", 200)]
    [InlineData("/v1/storage", 404)]
    public async Task Responses_for_the_root_and_for_unknown_paths_list_all_routes(string path, int status)
    {
        var added = new HttpRoute(
            "/v1/added/{name}", RouteAccess.Anyone, ("GET", ValueTask (_) => default), ("DELETE", ValueTask (_) => default));
        await using var gateway = await TestGateway.StartAsync(moreRoutes: [added]);

        var response = await gateway.SendAsync("GET", path);

        Assert.Equal(status, response.Status);
        using var json = JsonDocument.Parse(response.Text);
        var listed = json.RootElement.GetProperty("routes")
            .EnumerateObject()
            .ToDictionary(route => route.Name, route => route.Value.GetString()!);
        Assert.Equal("GET, HEAD, DELETE", listed["/v1/added/{name}"]);
        Assert.Equal(
            gateway.Server.ServedRoutes
                .Where(route => !route.Path.StartsWith("/dashboard/", StringComparison.Ordinal))
                .OrderBy(route => route.Path, StringComparer.Ordinal),
            listed.Select(route => (route.Key, route.Value)));
    }

    [Theory]
    [InlineData("/v1/cluster")]
    [InlineData("/health/live")]
    [InlineData("/health/ready")]
    public async Task Status_routes_are_read_only_and_take_no_parameters(string path)
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var connection = await gateway.ConnectAsync();

        var head = await connection.SendAsync("HEAD", path);
        var post = await connection.SendAsync("POST", path, body: "{}");
        var parameter = await connection.SendAsync("GET", path + "?verbose=1");

        Assert.Equal((200, 405, 400), (head.Status, post.Status, parameter.Status));
        Assert.Equal("GET, HEAD", post.Headers["allow"]);
        Assert.Contains("'verbose'", parameter.Error.Sentence, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Special_characters_of_node_names_are_percent_encoded_in_headers()
    {
        await using var gateway = await TestGateway.StartAsync();
        var view = Views.Leading("host1");
        gateway.Service.View = view with { SelfName = "wirt ü\r\nX: y", Members = [view.Members[0] with { Name = "ü" }] };

        var response = await gateway.SendAsync("GET", "/v1/storage/key/a");

        Assert.Equal(204, response.Status);
        Assert.Equal(("wirt%20%C3%BC%0D%0AX%3A%20y", "%C3%BC"), (response.Headers["keva-node"], response.Headers["keva-leader"]));
    }
}
