using System.Net;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Security.Admission;

namespace Keva.Node.Services.Access;

/// <summary>
/// Decides who may use the ports for clients while the cluster has no tokens. The client's address must be admitted. And the request must
/// name a host that this node knows as its own, because a foreign web page can make its own name lead to this node ("DNS rebinding").
/// Thread-safe.
/// </summary>
/// <param name="name">This node's name.</param>
/// <param name="tokens">Returns the cluster's present tokens.</param>
/// <param name="isOwnName">Whether the node's settings or its certificate have a host name.</param>
internal sealed class ClientAdmission(string name, AddressAdmission addresses, Func<Tokens> tokens, Func<string, bool> isOwnName)
{
    /// <summary>Whether the cluster demands tokens. Then the tokens alone decide.</summary>
    public bool IsOpen => tokens().AreRequired;

    /// <summary>Returns null to admit the request, and otherwise the refusal.</summary>
    /// <param name="address">The address of the connection. No header can change it.</param>
    /// <param name="host">The host in the header <c>Host</c>, without the port; empty if no browser can have sent the request.</param>
    public async ValueTask<KevaFailure?> CheckAsync(IPAddress address, string host)
    {
        if (IsOpen)
        {
            return null;
        }

        if (!await addresses.AdmitsAsync(address))
        {
            addresses.RecordRefusal(address);
            return Refuse(
                $"The node '{name}' does not admit {address}. "
                + $"Start the nodes with --allow {address} (the setting security.allow), or give the cluster tokens.");
        }

        return IsOwnHost(host.TrimEnd('.'))
            ? null
            : Refuse(
                $"The node '{name}' does not answer to the name '{PrintableText.Sanitize(host)}'. "
                + "Use an IP address, add that name to the setting http.hosts, or give the cluster tokens.");
    }

    private bool IsOwnHost(string host) =>
        host.Length == 0
        || IPAddress.TryParse(host, out _)
        || host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || isOwnName(host);

    // A node that has just joined may learn in a moment that its cluster has tokens. Until then, the client should try another node.
    private KevaFailure Refuse(string reason) => tokens().AreConfirmed
        ? new KevaFailure(KevaError.Forbidden, reason)
        : new KevaFailure(KevaError.NotReady, $"{reason} This node does not know yet whether the cluster has tokens.");
}
