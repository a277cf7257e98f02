using System.Text;
using System.Text.Json;
using Keva.Api;
using Keva.Client;
using Keva.Client.Operations;
using Keva.Client.Requests;

namespace Keva.Tests.Api;

/// <summary>The details of the shared JSON on which older nodes and existing programs depend.</summary>
public sealed class ApiJsonTests
{
    [Theory]
    [InlineData("""{"prefix":"cache/","members":["a"]}""")]
    [InlineData("""{"prefix":"cache/","leader":null,"members":["a"]}""")]
    [InlineData("""{"prefix":"cache/","leader":"a","keys":0,"bytes":0,"members":["a"]}""")]
    [InlineData("""{"prefix":"cache/","members":["a"],"removed":["a"],"moving_to":["b"],"ending":true,"lost":true,"restoring":true}""")]
    public void The_JSON_of_a_space_distinguishes_missing_properties_from_null_and_zero(string json) =>
        Assert.Equal(json, JsonSerializer.Serialize(SpaceOf(json), ApiJson.Default.SpaceModel));

    [Fact]
    public void A_serialized_request_omits_unused_properties()
    {
        var json = ApiJson.Default;
        Assert.Equal("{}", JsonSerializer.Serialize(new MemberChangeRequest(Member: null), json.MemberChangeRequest));
        Assert.Equal(
            """{"member":"a","force":true}""",
            JsonSerializer.Serialize(new MemberChangeRequest("a", Force: true), json.MemberChangeRequest));
        Assert.Equal(
            """{"name":"ci","allow":["admin"]}""",
            JsonSerializer.Serialize(new TokenRequest("ci", ["admin"], Ttl: null), json.TokenRequest));
        Assert.Equal(
            """{"move":{"from":"a","to":"b"}}""",
            JsonSerializer.Serialize(new SpaceChangeRequest(new ReplicaMoveRequest("a", "b")), json.SpaceChangeRequest));
        Assert.Equal(
            """{"rebuild":{"nodes_are_stopped":false}}""",
            JsonSerializer.Serialize(new SpaceChangeRequest(Rebuild: new(NodesAreStopped: false, Empty: false)), json.SpaceChangeRequest));
    }

    [Fact]
    public void The_time_of_an_event_is_in_UTC_and_has_three_decimals()
    {
        var time = new DateTimeOffset(2026, 1, 2, 13, 0, 0, TimeSpan.FromHours(1));

        Assert.Equal(
            """{"id":7,"time":"2026-01-02T12:00:00.000Z","event":"node_ready","member":null,"term":2,"sentence":"ready"}""",
            JsonSerializer.Serialize(new ClusterEventModel(7, time, "node_ready", null, 2, "ready"), ApiJson.Default.ClusterEventModel));
    }

    [Fact]
    public void A_cluster_response_without_members_throws_NoAnswer() =>
        Assert.Equal(KevaException.NoAnswer, Assert.Throws<KevaException>(() => ClusterOf("{}").ToPublic()).Code);

    [Theory]
    [InlineData("""{"error":"no","code":"busy","of_a_later_release":[1]}""", "busy")]
    [InlineData("""{"error":"no","code":502}""", "")]
    [InlineData("""{"message":"Bad Gateway"}""", "")]
    [InlineData("<html>", "")]
    [InlineData("null", "")]
    [InlineData("", "")]
    public void An_error_code_is_read_only_from_a_body_in_the_Keva_error_format(string body, string code) =>
        Assert.Equal(code, Refusal.Read(502, Encoding.UTF8.GetBytes(body)).Code);

    private static SpaceModel SpaceOf(string json) => JsonSerializer.Deserialize(json, ApiJson.Default.SpaceModel)!;

    private static ClusterModel ClusterOf(string json) => JsonSerializer.Deserialize(json, ApiJson.Default.ClusterModel)!;
}
