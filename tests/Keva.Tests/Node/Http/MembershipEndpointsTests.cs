using Keva.Node.Gateway;
using Keva.Node.Http.Routes.Cluster;
using Keva.Node.Membership.Removals;

namespace Keva.Tests.Node.Http;

public sealed class MembershipEndpointsTests
{
    private readonly ScriptedClusterService cluster = new();

    [Theory]
    [InlineData("leave", "", "leave force=False")]
    [InlineData("leave", """{"force":true}""", "leave force=True")]
    [InlineData("remove", """{"member":"host2"}""", "remove host2 failed=False force=False")]
    [InlineData("down", """{"member":"host2","force":true}""", "remove host2 failed=True force=True")]
    [InlineData("transfer", """{"member":"host2"}""", "transfer host2")]
    [InlineData("transfer", """{"member":null}""", "transfer ")]
    [InlineData("transfer", "", "transfer ")]
    [InlineData("step-down", """{"cancel":true}""", "step-down cancel=True")]
    public async Task Each_membership_route_calls_its_cluster_operation(string path, string body, string expected)
    {
        await using var gateway = await StartAsync();

        var response = await gateway.SendAsync("POST", "/v1/cluster/" + path, "Content-Type: application/json\r\n", body);

        Assert.Equal((200, """{"done":true}"""), (response.Status, response.Text));
        Assert.Equal(expected, Assert.Single(cluster.Calls));
    }

    [Theory]
    [InlineData("remove", "", "names no 'member'")]
    [InlineData("remove", "[1]", "must be a JSON object")]
    [InlineData("remove", "{", "must be a JSON object")]
    [InlineData("remove", """{"member":5}""", "must be a JSON object")]
    [InlineData("leave", """{"member":"host2"}""", "There is no property 'member'")]
    public async Task A_bad_request_is_refused_with_the_reason(string path, string body, string expected)
    {
        await using var gateway = await StartAsync();

        var response = await gateway.SendAsync("POST", "/v1/cluster/" + path, "Content-Type: application/json\r\n", body);

        Assert.Equal(400, response.Status);
        Assert.Contains(expected, response.Text, StringComparison.Ordinal);
        Assert.Empty(cluster.Calls);
    }

    [Fact]
    public async Task A_leave_request_that_endangers_the_quorum_gets_409()
    {
        await using var gateway = await StartAsync();
        cluster.Failure = new KevaFailure(KevaError.QuorumAtRisk, "Too few.");

        var response = await gateway.SendAsync("POST", "/v1/cluster/leave");

        Assert.Equal((409, """{"error":"Too few.","code":"quorum_at_risk"}"""), (response.Status, response.Text));
    }

    [Fact]
    public async Task A_cross_origin_leave_request_gets_403()
    {
        await using var gateway = await StartAsync();

        var response = await gateway.SendAsync("POST", "/v1/cluster/leave", "Origin: http://elsewhere.example\r\n");

        Assert.Equal(403, response.Status);
        Assert.Empty(cluster.Calls);
    }

    private Task<TestGateway> StartAsync() => TestGateway.StartAsync(moreRoutes: new MembershipEndpoints(cluster).Routes);

    private sealed class ScriptedClusterService : IClusterOperations
    {
        public List<string> Calls { get; } = [];

        public KevaFailure? Failure { get; set; }

        public Task<KevaFailure?> LeaveAsync(bool force) => Record($"leave force={force}");

        public Task<KevaFailure?> RemoveAsync(string member, bool onlyIfFailed, bool force) =>
            Record($"remove {member} failed={onlyIfFailed} force={force}");

        public async Task<RemovalEnded> RemoveAsync(RemoveMember request) =>
            new(await RemoveAsync(request.Name!, request.OnlyIfFailed, request.Force))
            {
                SpacesAtStake = request.AbandonsSpaces ? ["cache/"] : [],
            };

        public Task<KevaFailure?> TransferAsync(string? member) => Record($"transfer {member}");

        public Task<KevaFailure?> StepDownAsync(bool cancels) => Record($"step-down cancel={cancels}");

        private Task<KevaFailure?> Record(string call)
        {
            Calls.Add(call);
            return Task.FromResult(Failure);
        }
    }
}
