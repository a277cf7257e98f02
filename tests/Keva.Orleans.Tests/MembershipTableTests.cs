using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Messaging;

namespace Keva.Orleans.Tests;

public sealed class MembershipTableTests : IClassFixture<Providers>
{
    private static readonly DateTime Noon = new(2027, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    private readonly Providers providers;
    private readonly string service = Providers.NewServiceId();
    private readonly IMembershipTable table;

    public MembershipTableTests(Providers providers)
    {
        this.providers = providers;
        table = providers.Create(service).GetRequiredService<IMembershipTable>();
    }

    [Fact]
    public async Task A_row_keeps_all_its_fields_and_changes_together_with_the_version()
    {
        await table.InitializeMembershipTableAsync(tryInitTableVersion: true, default);
        var empty = await table.ReadAllAsync(default);
        var silo = Silo(1);
        (silo.RoleName, silo.UpdateZone, silo.FaultZone) = ("web", 2, 3);
        silo.AddSuspector(SiloAddress.New(IPAddress.IPv6Loopback, 11, 2), Noon.AddTicks(1));

        Assert.True(await table.InsertRowAsync(silo, empty.Version.Next(), default));

        var read = await table.ReadRowAsync(silo.SiloAddress, default);
        Assert.Equal((0, 0, 1), (empty.Members.Count, empty.Version.Version, read.Version.Version));
        Assert.NotEqual(empty.Version.VersionEtag, read.Version.VersionEtag);
        Assert.Equal(silo.ToFullString(), Assert.Single(read.Members).Item1.ToFullString());
        Assert.Equal(silo.SuspectTimes, read.Members[0].Item1.SuspectTimes);
        Assert.Empty((await table.ReadRowAsync(Silo(2).SiloAddress, default)).Members);
    }

    [Fact]
    public async Task A_write_with_a_stale_version_or_a_wrong_row_changes_nothing()
    {
        var stale = (await table.ReadAllAsync(default)).Version.Next();
        var before = await InsertAsync(Silo(1));
        var (current, etag) = (before.Version.Next(), before.Members[0].Item2);

        Assert.False(await table.InsertRowAsync(Silo(2), stale, default));
        Assert.False(await table.InsertRowAsync(Silo(1), current, default));
        Assert.False(await table.UpdateRowAsync(Silo(1), etag, stale, default));
        Assert.False(await table.UpdateRowAsync(Silo(1), "foreign", current, default));
        Assert.False(await table.UpdateRowAsync(Silo(2), etag, current, default));
        Assert.False(await table.UpdateRowAsync(Silo(2), "0", current, default));

        var after = await table.ReadAllAsync(default);
        Assert.Equal((before.Version, etag), (after.Version, Assert.Single(after.Members).Item2));
    }

    [Fact]
    public async Task Of_racing_writers_one_wins_each_version_and_readers_see_rows_and_version_together()
    {
        await InsertAsync(Silo(1));

        await Task.WhenAll(Enumerable.Range(0, 10).Select(async _ =>
        {
            for (var isDone = false; !isDone;)
            {
                var read = await table.ReadAllAsync(default);
                var (silo, etag) = read.Members[0];
                Assert.Equal(read.Version.Version, ++silo.UpdateZone);
                isDone = await table.UpdateRowAsync(silo, etag, read.Version.Next(), default);
            }
        }));

        Assert.Equal(11, (await table.ReadAllAsync(default)).Version.Version);
    }

    [Fact]
    public async Task A_heartbeat_changes_only_its_time_and_leaves_earlier_reads_usable()
    {
        var before = await InsertAsync(Silo(1));

        await table.UpdateIAmAliveAsync(
            new MembershipEntry { SiloAddress = Silo(1).SiloAddress, IAmAliveTime = Noon.AddHours(1) }, default);
        await table.UpdateIAmAliveAsync(Silo(2), default);

        Assert.Equal(before.Version, (await table.ReadAllAsync(default)).Version);
        Assert.True(await table.UpdateRowAsync(Silo(1, SiloStatus.Stopping), before.Members[0].Item2, before.Version.Next(), default));
        var silo = Assert.Single((await table.ReadAllAsync(default)).Members).Item1;
        Assert.Equal((Noon.AddHours(1), SiloStatus.Stopping, "silo1"), (silo.IAmAliveTime, silo.Status, silo.SiloName));
    }

    [Fact]
    public async Task The_cleanup_removes_only_silos_that_have_been_dead_for_long()
    {
        var (suspected, beating) = (Silo(2, SiloStatus.Dead), Silo(3, SiloStatus.Dead));
        suspected.AddSuspector(beating.SiloAddress, Noon.AddDays(2));
        await InsertAsync(Silo(1, SiloStatus.Dead), suspected, beating, Silo(4), Silo(5, SiloStatus.Joining));
        beating.IAmAliveTime = Noon.AddDays(2);
        await table.UpdateIAmAliveAsync(beating, default);

        await table.CleanupDefunctSiloEntriesAsync(new DateTimeOffset(Noon.AddDays(1)), default);

        Assert.Equal([2, 3, 4, 5], (await table.ReadAllAsync(default)).Members.Select(row => row.Item1.SiloAddress.Generation).Order());
    }

    [Fact]
    public async Task A_client_gets_the_gateways_of_active_silos()
    {
        var closed = Silo(2);
        closed.ProxyPort = 0;
        await InsertAsync(Silo(1), closed, Silo(3, SiloStatus.Joining), Silo(4, SiloStatus.Dead));

        var gateways = await providers.Create(service, isClient: true).GetRequiredService<IGatewayListProvider>().GetGatewaysAsync(default);

        Assert.Equal(new Uri("gwy.tcp://10.0.0.7:30000/1"), Assert.Single(gateways));
    }

    [Fact]
    public async Task Other_clusters_and_services_have_their_own_tables()
    {
        await InsertAsync(Silo(1));
        foreach (var (serviceId, clusterId) in new[] { (service, "blue/silos"), (service, "blu"), (service + "2", "blue") })
        {
            var other = providers.Create(serviceId, clusterId).GetRequiredService<IMembershipTable>();
            Assert.Empty((await other.ReadAllAsync(default)).Members);
            await other.DeleteMembershipTableEntriesAsync(clusterId, default);
        }

        Assert.Single((await table.ReadAllAsync(default)).Members);
        await table.DeleteMembershipTableEntriesAsync("blue", default);
        Assert.Empty((await table.ReadAllAsync(default)).Members);
    }

    private static MembershipEntry Silo(int generation, SiloStatus status = SiloStatus.Active) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Parse("10.0.0.7"), 11111, generation),
        Status = status,
        ProxyPort = 30000,
        HostName = "web1",
        SiloName = $"silo{generation}",
        StartTime = Noon,
        IAmAliveTime = Noon,
    };

    private async Task<MembershipTableData> InsertAsync(params MembershipEntry[] silos)
    {
        foreach (var silo in silos)
        {
            Assert.True(await table.InsertRowAsync(silo, (await table.ReadAllAsync(default)).Version.Next(), default));
        }

        return await table.ReadAllAsync(default);
    }
}
