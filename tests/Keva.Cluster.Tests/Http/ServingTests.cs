using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Http;

/// <summary>Three healthy nodes from one keva.toml.</summary>
public sealed class ServingTests(ThreeSharedNodes fixture) : IClassFixture<ThreeSharedNodes>
{
    private ClusterUnderTest Cluster => fixture.Cluster;

    public static TheoryData<string> Keys => new(
        "plain", "with/slashes//and/../dots", "with space", "%2F", "100%", "a+b?c#d", "ключ", "鍵", "🗝️", "\u0001", new string('k', 4096));

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public async Task Every_write_can_be_read_at_once_through_every_other_node()
    {
        foreach (var writer in Cluster.Nodes)
        {
            foreach (var reader in Cluster.Nodes)
            {
                var (key, value) = ($"from {writer.Name} to {reader.Name}", Guid.NewGuid().ToString());
                var written = await writer.Client.SetAsync(key, value);
                var read = await reader.Client.GetAsync(key);
                Assert.Equal(HttpStatusCode.OK, written.Status);
                Assert.Equal(HttpStatusCode.OK, read.Status);
                Assert.Equal(value, read.Text);
                Assert.Equal(written.Revision, read.TaggedRevision);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Keys))]
    [Trait(Tier.Name, Tier.Quick)]
    public async Task A_key_may_be_any_text(string key)
    {
        var (first, second) = (Cluster.Nodes[0].Client, Cluster.Nodes[1].Client);
        Assert.Equal(HttpStatusCode.NoContent, (await second.GetAsync(key)).Status);
        Assert.Equal(HttpStatusCode.OK, (await first.SetAsync(key, "value of " + key)).Status);
        Assert.Equal("value of " + key, (await second.GetAsync(key)).Text);
        Assert.Equal(HttpStatusCode.OK, (await second.DeleteAsync(key)).Status);
        Assert.Equal(HttpStatusCode.NoContent, (await first.GetAsync(key)).Status);
        Assert.Equal(HttpStatusCode.NoContent, (await first.DeleteAsync(key)).Status);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(1024 * 1024)]
    [Trait(Tier.Name, Tier.Quick)]
    public async Task Binary_values_round_trip_through_every_node(int length)
    {
        var value = RandomNumberGenerator.GetBytes(length);
        foreach (var writer in Cluster.Nodes)
        {
            var key = $"{length} bytes through {writer.Name}";
            Assert.Equal(HttpStatusCode.OK, (await writer.Client.SetAsync(key, value)).Status);
            foreach (var reader in Cluster.Nodes)
            {
                var read = await reader.Client.GetAsync(key);
                Assert.Equal(HttpStatusCode.OK, read.Status);
                Assert.Equal(value, read.Body);
            }
        }
    }

    [Fact]
    public async Task The_leader_executes_a_write_command_and_a_follower_redirects_it()
    {
        var leader = await Cluster.LeaderAsync();
        var follower = Cluster.AllBut(leader)[0];
        const string Command = """{"cmd":"set","key":"commanded","val":"here"}""";

        var done = await leader.Client.CommandAsync(Command);
        Assert.Equal("here", done.Json.GetProperty("val").GetString());

        var sentOn = await follower.Client.CommandAsync(Command);
        Assert.Equal(HttpStatusCode.TemporaryRedirect, sentOn.Status);
        Assert.Equal("not_leader", sentOn.Code);
        Assert.Equal(leader.Url, sentOn.Json.GetProperty("leader").GetString());
        Assert.Equal(leader.Url + "/", sentOn.Headers["Location"]);

        // HttpClient follows a 307 with the method and the body.
        using var following = new HttpClient();
        using var body = new StringContent("""{"cmd":"set","key":"commanded","val":"there"}""", Encoding.UTF8, "application/json");
        using var followed = await following.PostAsync(new Uri(follower.Url + "/"), body);
        Assert.Equal("""{"val":"there"}""", await followed.Content.ReadAsStringAsync());

        var read = await follower.Client.CommandAsync("""{"cmd":"get","key":"commanded"}""");
        Assert.Equal("there", read.Json.GetProperty("val").GetString());
    }

    [FactIfProgram("curl")]
    public async Task Curl_follows_a_follower_to_the_leader_and_sends_the_body_again()
    {
        var follower = Cluster.AllBut(await Cluster.LeaderAsync())[0];
        var start = new ProcessStartInfo(
            "curl", ["-sS", "-L", "-d", """{"cmd":"set","key":"curled","val":"with -L"}""", follower.Url + "/"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var curl = Process.Start(start)!;
        Assert.Equal("""{"val":"with -L"}""", await curl.StandardOutput.ReadToEndAsync());
        await curl.WaitForExitAsync();
        Assert.Equal(0, curl.ExitCode);
        Assert.Equal("with -L", (await follower.Client.GetAsync("curled")).Text);
    }

    [Fact]
    public async Task All_nodes_agree_on_the_leader_and_the_term_and_the_members()
    {
        var written = await Cluster.Nodes[0].Client.SetAsync("for the picture", "x");
        Assert.True(written.IsSuccess);
        var leader = await Cluster.LeaderAsync();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var views = await Task.WhenAll(Cluster.Nodes.Select(node => node.Client.ClusterAsync()));
                return views.All(view => view.Leader == leader.Name
                    && view.Term == views[0].Term
                    && view.Members.Count == 3
                    && view.Members.All(member =>
                        member.Status == "up" && member.Role == (member.Name == leader.Name ? "leader" : "voter")))
                    && (await leader.Client.ClusterAsync()) is var own && own.Members.All(member => member.AppliedIndex == own.CommitIndex);
            },
            "three nodes up, one leader, everything applied everywhere");
    }
}
