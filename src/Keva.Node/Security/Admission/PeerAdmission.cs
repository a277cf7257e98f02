using System.Net;
using Keva.Node.Contracts;
using Keva.Node.Security.Tls;
using Keva.Raft;
using Keva.Serf;

namespace Keva.Node.Security.Admission;

/// <summary>
/// Decides who may use the port between nodes. A node gets in with a certificate, as a member, with the gossip key, or from an admitted
/// address. The rule holds in both directions: gossip can name any node, and a leader sends its data over connections that it has opened.
/// Thread-safe.
/// </summary>
/// <param name="name">This node's name.</param>
/// <param name="keyring">Returns the present gossip keys.</param>
internal sealed class PeerAdmission(string name, AddressAdmission addresses, Func<Keyring> keyring, TlsMode tls)
{
    private const string RefusalMark = " does not admit ";

    /// <summary>Gets the greeting and the address of each node that has called in vain.</summary>
    public event Action<PeerHello, IPAddress>? CallerRefused;

    public AddressAdmission Addresses => addresses;

    // Gossip itself then drops every message that is not encrypted with a key.
    private bool IsGossipAuthenticated => tls is not (TlsMode.Accept or TlsMode.Send) && !keyring().IsEmpty;

    /// <summary>Whether another node's reason for a failed connection is a refusal of this class.</summary>
    public static bool IsRefusal(string reason) => reason.Contains(RefusalMark, StringComparison.Ordinal);

    /// <summary>Adds to this node's greeting what another node needs to admit it.</summary>
    public PeerHello AddCredentials(PeerHello own) => own with
    {
        Callee = addresses.Members.IncludeSelf ? own.Callee : NodeId.None,
        KeyProof = GossipKeyProof.Create(own, keyring()),
    };

    /// <summary>Checks a node that has connected to this one. Returns null to admit it, and otherwise the reason.</summary>
    /// <param name="hasCertificate">Whether the node has shown a valid certificate for its name.</param>
    public async ValueTask<string?> CheckCallerAsync(PeerHello caller, IPAddress address, bool hasCertificate)
    {
        var isMember = addresses.Members.TryRecordCall(caller, address);
        if (isMember || hasCertificate || GossipKeyProof.IsValid(caller, keyring()))
        {
            return null;
        }

        var refusal = await CheckAddressAsync(address);
        if (refusal is not null)
        {
            CallerRefused?.Invoke(caller, address);
        }

        return refusal;
    }

    /// <summary>Checks a node to which this node has connected. Returns null to admit it, and otherwise the reason.</summary>
    /// <param name="hasCertificate">Whether the node has shown a valid certificate for its name.</param>
    public async ValueTask<string?> CheckAnswerAsync(PeerHello answer, IPAddress address, bool hasCertificate)
    {
        var isKnown = hasCertificate || addresses.Members.Contain(answer) || GossipKeyProof.IsValid(answer, keyring());
        return isKnown || await addresses.AdmitsAsync(address) ? null : RefusalOf(address);
    }

    /// <summary>Checks a connection that speaks gossip. Returns null to admit it, and otherwise the reason.</summary>
    public async ValueTask<string?> CheckGossipAsync(IPAddress address) => IsGossipAuthenticated ? null : await CheckAddressAsync(address);

    /// <summary>Never waits. Gossip repeats a datagram that was dropped before its sender's name had been looked up.</summary>
    public bool AdmitsDatagram(IPAddress address)
    {
        if (IsGossipAuthenticated || addresses.Admits(address))
        {
            return true;
        }

        addresses.BeginLookups();
        addresses.RecordRefusal(address);
        return false;
    }

    private async ValueTask<string?> CheckAddressAsync(IPAddress address)
    {
        if (await addresses.AdmitsAsync(address))
        {
            return null;
        }

        addresses.RecordRefusal(address);
        return RefusalOf(address);
    }

    private string RefusalOf(IPAddress address) =>
        $"'{name}'{RefusalMark}{address}: start the members with --allow {address} (the setting security.allow), "
        + "or give all nodes the same gossip key, or certificates";
}
