using System.Net;
using Keva.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Keva.Orleans.Tests;

/// <summary>Keys and values in the format of release 1.1.0. Later providers must find and read them, so never change these texts.</summary>
public sealed class ReleasedKeyTests(Providers providers) : IClassFixture<Providers>
{
    private static readonly DateTime Noon = new(2027, 1, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly GrainId Cart = GrainId.Create("cart", "a/é");

    private readonly IServiceProvider silo = providers.Create("shop");

    [Theory]
    [InlineData(1, "s")]
    [InlineData(513, "%%adc7aa73437564f8ac5c264ede412ef1c80ea6914955460f8930821ec9170797")]
    public async Task A_released_grain_state_is_read(int nameLength, string storedName)
    {
        await StoreAsync($"states/Default/cart/a%2F%C3%A9/{storedName}", """["tea"]""");
        var state = new GrainState<List<string>>();

        await silo.GetRequiredService<IGrainStorage>().ReadStateAsync(new string('s', nameLength), Cart, state);

        Assert.Equal(["tea"], state.State);
    }

    [Fact]
    public async Task A_released_reminder_is_read()
    {
        await StoreAsync(
            $"reminders/{Cart.GetUniformHashCode():X8}/cart/a%2F%C3%A9/pay",
            """{"grainType":"Y2FydA==","grainKey":"YS/DqQ==","name":"pay","startAt":"2027-01-01T12:00:00Z","period":"01:00:00"}""");

        var read = await silo.GetRequiredService<IReminderTable>().ReadRow(Cart, "pay", default);

        Assert.NotNull(read);
        Assert.Equal((Cart, "pay", Noon, TimeSpan.FromHours(1)), (read.GrainId, read.ReminderName, read.StartAt, read.Period));
    }

    [Fact]
    public async Task A_released_membership_table_is_read()
    {
        await StoreAsync("clusters/blue/version", "3");
        await StoreAsync("clusters/blue/heartbeats/10.0.0.7:11111@5", "\"2027-01-01T13:00:00Z\"");
        await StoreAsync("clusters/blue/silos/10.0.0.7:11111@5", """
            {"address":"10.0.0.7:11111@5","status":"Active","proxyPort":30000,"hostName":"web1","siloName":"silo","roleName":"web",
             "updateZone":1,"faultZone":2,"startTime":"2027-01-01T12:00:00Z","iAmAliveTime":"2027-01-01T12:00:00Z",
             "suspicions":[{"by":"10.0.0.7:11111@5","time":"2027-01-01T12:00:00Z"}]}
            """);

        var table = await silo.GetRequiredService<IMembershipTable>().ReadAllAsync(default);

        var (row, address) = (Assert.Single(table.Members).Item1, SiloAddress.New(IPAddress.Parse("10.0.0.7"), 11111, 5));
        Assert.Equal((3, address, SiloStatus.Active, 30000), (table.Version.Version, row.SiloAddress, row.Status, row.ProxyPort));
        Assert.Equal(("web1", "silo", "web", 1, 2), (row.HostName, row.SiloName, row.RoleName, row.UpdateZone, row.FaultZone));
        Assert.Equal((Noon, Noon.AddHours(1)), (row.StartTime, row.IAmAliveTime));
        Assert.Equal([Tuple.Create(address, Noon)], row.SuspectTimes);
    }

    private Task<long> StoreAsync(string key, string value) => silo.GetRequiredService<KevaClient>().SetAsync("orleans/shop/" + key, value);
}
