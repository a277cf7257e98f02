using Orleans.Configuration;
using Orleans.Messaging;

namespace Keva.Orleans;

/// <summary>Tells Orleans' clients the gateways of the active silos.</summary>
internal sealed class KevaGatewayListProvider(KevaMembershipTable table, GatewayOptions options) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => options.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGateways() =>
    [
        .. from row in (await table.ReadAll().ConfigureAwait(false)).Members
           let silo = row.Item1
           where silo is { Status: SiloStatus.Active, ProxyPort: > 0 }
           select SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation).ToGatewayUri(),
    ];
}
