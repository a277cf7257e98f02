using System.Net;
using Keva.Node.Base.Network;
using Keva.Raft.Membership;

namespace Keva.Node.Security.Admission;

/// <summary>
/// Decides which addresses may use a node's ports without authenticating: this machine, the hosts in the node's settings, the members, and
/// <c>security.allow</c>. Thread-safe.
/// </summary>
internal sealed class AddressAdmission : IDisposable
{
    private const int MaxInvited = 256;

    private readonly AllowList allowed;
    private readonly IReadOnlyList<string> listed;
    private readonly HostAddresses hosts;
    private readonly RefusedAddresses refused;
    private readonly Lock gate = new();
    private ClusterConfiguration configuration = ClusterConfiguration.Empty;
    private string[] invited = [];

    /// <param name="listed">The hosts in <c>--join</c> and in keva.toml.</param>
    public AddressAdmission(AllowList allowed, IReadOnlyList<string> listed, KnownMembers members, INameService names, TimeProvider clock)
    {
        this.allowed = allowed;
        this.listed = listed;
        Members = members;
        hosts = new HostAddresses(names, clock);
        refused = new RefusedAddresses(clock);
        UpdateHosts();
    }

    public KnownMembers Members { get; }

    /// <summary>The addresses that were refused lately, and are still not admitted. The latest address comes first.</summary>
    public IReadOnlyList<IPAddress> Refused => [.. refused.Recent.Where(address => !Admits(address))];

    public void SetConfiguration(ClusterConfiguration latest)
    {
        lock (gate)
        {
            if (!ReferenceEquals(configuration, latest))
            {
                configuration = latest;
                Members.SetConfiguration(latest);
                UpdateHosts();
            }
        }
    }

    /// <summary>An operator has told the running node to join these addresses. Until the node stops, they count like its seeds.</summary>
    public void Invite(IEnumerable<string> addresses)
    {
        lock (gate)
        {
            invited = [.. HostsOf(addresses).Union(invited, StringComparer.OrdinalIgnoreCase).Take(MaxInvited)];
            UpdateHosts();
        }
    }

    /// <summary>Decides at once, by the addresses that the names had at their last lookup.</summary>
    public bool Admits(IPAddress address) =>
        IPAddress.IsLoopback(address)
        || allowed.Networks.Any(network => network.Contains(address))
        || Members.Contain(address)
        || hosts.Contains(address);

    /// <summary>Looks the names up again before it refuses, because a name may have got a new address.</summary>
    public async ValueTask<bool> AdmitsAsync(IPAddress address) => Admits(address) || await hosts.FindAsync(address);

    /// <summary>Looks the names up again without waiting, so that a caller's next attempt can succeed.</summary>
    public void BeginLookups() => hosts.BeginLookups();

    public void RecordRefusal(IPAddress address) => refused.Add(address);

    public void Dispose() => hosts.Dispose();

    private static IEnumerable<string> HostsOf(IEnumerable<string> addresses)
    {
        foreach (var address in addresses)
        {
            if (PeerAddress.TryParse(address, out var host, out _))
            {
                yield return host;
            }
        }
    }

    // A member may serve clients in another network, and its machine then calls from there.
    private void UpdateHosts()
    {
        var members = configuration.Members.SelectMany(member => (string[])[member.PeerAddress, member.HttpAddress]);
        hosts.SetHosts([.. listed, .. allowed.Hosts, .. invited, .. HostsOf(members)]);
    }
}
