using System.Globalization;
using Akka.Actor;
using Keva.Raft;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// The address of a node in Akka.Remote. It contains the node's name and id, and not its network address. Akka drops a message unless the
/// destination address exactly equals the receiver's own address. Akka also keeps state for each address. Because the address is based on
/// the id, neither behavior causes trouble when nodes get new network addresses, swap addresses with each other, or restart after losing
/// their data.
/// </summary>
internal static class AkkaAddress
{
    // Nobody connects to this port, because Keva looks up the node's network address separately. So any valid port will do.
    private const int Port = 1;
    private const int MaxNameLength = 40;
    private const int IdLength = 16;

    /// <summary>The name of the actor system in all addresses, whatever name an application gives its own actor system.</summary>
    public const string System = "keva";

    /// <summary>
    /// Converts a node's name to a host name for Akka, which must be in lower case. Two names may become equal in the conversion, so the
    /// host name ends with the node's id.
    /// </summary>
    public static string HostOf(string name, NodeId node)
    {
        var letters = name.Length <= MaxNameLength ? name : name[..MaxNameLength];
        var host = string.Concat(letters.Select(letter => char.IsAsciiLetterOrDigit(letter) ? char.ToLowerInvariant(letter) : '-'));
        return string.Create(CultureInfo.InvariantCulture, $"{host}-{node.Value:x16}");
    }

    public static Address Create(string scheme, string host) => new(scheme, System, host, Port);

    /// <summary>Returns false if the address was not created by this class.</summary>
    public static bool TryReadNode(Address address, out NodeId node)
    {
        node = NodeId.None;
        return address.Host is { Length: > IdLength } host && NodeId.TryParse(host[^IdLength..], out node);
    }
}
