using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Client;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Client;

public sealed partial class TypedValueTests : IAsyncLifetime
{
    private TestGateway gateway = null!;
    private KevaClient keva = null!;

    public async ValueTask InitializeAsync()
    {
        gateway = await TestGateway.StartAsync();
        keva = new KevaClient(gateway.Server.Addresses[0].ToString());
    }

    public async ValueTask DisposeAsync()
    {
        await keva.DisposeAsync();
        await gateway.DisposeAsync();
    }

    [Fact]
    public async Task A_generated_serializer_and_reflection_read_each_others_values()
    {
        Assert.Null(await keva.GetJsonAsync<Order>("order"));
        var first = await keva.SetJsonAsync("order", new Order("tea", 2));

        Assert.Equal("""{"item":"tea","count":2}""", (await keva.GetAsync("order"))!.Text);
        Assert.Equal(new KevaEntry<Order>("order", new Order("tea", 2), first), await keva.GetJsonAsync("order", Orders.Default.Order));

        Assert.NotNull(await keva.TrySetJsonAsync("order", new Order("tea", 3), Orders.Default.Order, first));
        Assert.Null(await keva.TrySetJsonAsync("order", new Order("tea", 4), first));
        Assert.Equal(new Order("tea", 3), (await keva.GetJsonAsync<Order>("order"))!.Value);
    }

    [Fact]
    public async Task A_tuple_keeps_its_values()
    {
        await keva.SetJsonAsync("pair", (Item: "tea", Count: 2));

        Assert.Equal(("tea", 2), (await keva.GetJsonAsync<(string, int)>("pair"))!.Value);
    }

    [Fact]
    public async Task GetJsonAsync_skips_a_byte_order_mark_and_names_the_key_of_an_invalid_value()
    {
        await keva.SetAsync("file", "\uFEFF{ \"Item\": \"tea\",\r\n \"Count\": 1 }\r\n");
        await keva.SetAsync("text", "hello");

        Assert.Equal(new Order("tea", 1), (await keva.GetJsonAsync<Order>("file"))!.Value);
        var error = await Assert.ThrowsAsync<JsonException>(() => keva.GetJsonAsync<Order>("text"));
        Assert.StartsWith("The value of 'text' cannot be read as Order", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_reads_the_JSON_that_a_transaction_has_set_and_nothing_for_a_deletion()
    {
        var since = await keva.SetAsync("other", "");
        KevaCommand[] sets =
            [KevaCommand.SetJson("o/1", new Order("tea", 1)), KevaCommand.SetJson("o/2", new("milk", 2), Orders.Default.Order)];
        await keva.TransactAsync(new KevaTransaction { Then = sets });
        await keva.DeleteAsync("o/1");

        var changes = await keva.WatchAsync("o/", since).Take(3).ToListAsync();

        Assert.Equal([new("tea", 1), new("milk", 2), null], changes.Select(change => change.ReadJson<Order>()?.Value));
        Assert.Equal(new KevaEntry<Order>("o/1", new("tea", 1), since + 1), changes[0].ReadJson(Orders.Default.Order));
    }

    [Fact]
    public async Task An_update_writes_nothing_if_the_value_is_not_JSON_or_if_the_function_throws()
    {
        await keva.SetAsync("text", "hello");

        await Assert.ThrowsAsync<JsonException>(() => keva.UpdateJsonAsync("text", _ => new Order("tea", 1), Orders.Default.Order));
        await Assert.ThrowsAsync<FormatException>(() => keva.UpdateJsonAsync<int>("new", _ => throw new FormatException()));

        Assert.Equal(["hello", null], (await keva.GetManyAsync(["text", "new"])).Select(entry => entry?.Text));
    }

    [Fact]
    public async Task An_increment_returns_the_new_count_or_throws_with_a_code()
    {
        await keva.SetAsync("text", "hello");

        Assert.Equal((1, -4), (await keva.IncrementAsync("n"), await keva.IncrementAsync("n", -5)));
        Assert.Equal("overflow", (await Assert.ThrowsAsync<KevaException>(() => keva.IncrementAsync("n", long.MinValue))).Code);
        Assert.Equal("not_an_integer", (await Assert.ThrowsAsync<KevaException>(() => keva.IncrementAsync("text"))).Code);
        Assert.Equal(-4, (await keva.GetJsonAsync<long>("n"))!.Value);
    }

    internal sealed record Order(string Item, int Count);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Order))]
    internal sealed partial class Orders : JsonSerializerContext;
}
