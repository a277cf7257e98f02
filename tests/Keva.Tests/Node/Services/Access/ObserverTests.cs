using System.Text.Json;

namespace Keva.Tests.Node.Services.Access;

/// <summary>What tokens see of themselves, and of each other's use.</summary>
public sealed class ObserverTests(GuardedNode node) : IClassFixture<GuardedNode>
{
    [Fact]
    public async Task A_token_sees_its_own_rights_and_expiry()
    {
        using var created = await node.CreateAsync(node.SecretOf("admin"), "brief", ["metrics"], ttl: "1h");
        var secret = await GuardedNode.SecretInAsync(created);

        using var response = await node.SendWithAsync(secret, "GET", "/v1/token");

        Assert.Matches(
            """^\{"name":"brief","allow":\["metrics"],"expires":"[^"]+","ttl":3\d{3}}$""", await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("observer", null)]
    [InlineData("admin", "app/secret")]
    public async Task Usage_names_a_hot_key_only_to_a_token_that_may_read_it(string name, string? shown)
    {
        var text = "";
        await GuardedNode.UntilAsync(async () =>
        {
            var asking = node.SendAsync(name, "GET", "/v1/usage");
            while (!asking.IsCompleted)
            {
                (await node.SendAsync("reader", "GET", "/v1/storage/key/app/secret")).Dispose();
            }

            using var response = await asking;
            text = await response.Content.ReadAsStringAsync();
            return JsonElement.Parse(text).GetProperty("hot_keys").GetArrayLength() > 0;
        });

        var usage = JsonElement.Parse(text);
        Assert.Equal("reader", usage.GetProperty("callers")[0].GetProperty("token").GetString());
        Assert.Equal("app/", usage.GetProperty("hot_keys")[0].GetProperty("folder").GetString());
        Assert.Equal(shown is not null, text.Contains("app/secret", StringComparison.Ordinal));
    }
}
