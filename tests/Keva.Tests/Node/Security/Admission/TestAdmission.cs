using System.Net;
using System.Net.Sockets;
using Keva.Node.Contracts;
using Keva.Node.Security.Admission;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;

namespace Keva.Tests.Node.Security.Admission;

/// <summary>The admission of the node db1 at 10.0.0.1, with a name server and a clock that the test controls.</summary>
internal sealed class TestAdmission : INameService
{
    public static readonly ClusterId Cluster = new(0xc1);
    public static readonly RaftMember Self = MemberAt(1);

    public TestAdmission(string[]? allow = null, string[]? listed = null, TlsMode tls = TlsMode.Off)
    {
        var members = new KnownMembers(Self.Id, Cluster, Time);
        Addresses = new AddressAdmission(AllowList.Read(allow ?? [], out _), listed ?? [], members, this, Time);
        Peers = new PeerAdmission(Self.Name, Addresses, () => Keyring, tls);
    }

    public ManualTime Time { get; } = new();

    public AddressAdmission Addresses { get; }

    public PeerAdmission Peers { get; }

    public Keyring Keyring { get; set; } = Keyring.Empty;

    public Dictionary<string, Task<IPAddress[]>> Names { get; } = [];

    public int Lookups { get; private set; }

    public static RaftMember MemberAt(int number) =>
        new(new NodeId((ulong)number), $"db{number}", $"10.0.0.{number}:3700", $"10.0.0.{number}:3800");

    public static PeerHello HelloOf(RaftMember node) =>
        new("keva", Cluster, node.Id, node.Name, node.PeerAddress, node.HttpAddress, "2.0.0", FirstConfiguration: null);

    public void SetName(string name, params string[] addresses) =>
        Names[name] = Task.FromResult(Array.ConvertAll(addresses, IPAddress.Parse));

    public void SetMembers(params int[] numbers) => Addresses.SetConfiguration(ClusterConfiguration.OfVoters(numbers.Select(MemberAt)));

    public async Task<bool> AdmitsAsync(string address) => await Addresses.AdmitsAsync(IPAddress.Parse(address));

    public Task<IPAddress[]> ResolveAsync(string host)
    {
        Lookups++;
        return Names.GetValueOrDefault(host) ?? Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound));
    }

    public Task<IPAddress[]> ListOwnAddressesAsync() => Task.FromResult<IPAddress[]>([IPAddress.Parse("10.0.0.1")]);
}
