using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Keva.Node.Contracts;
using Keva.Serf;

namespace Keva.Node.Security.Admission;

/// <summary>Shows in a greeting that a node knows a gossip key, without revealing the key. The proof holds only for that node.</summary>
internal static class GossipKeyProof
{
    /// <summary>Returns 0 if the node has no key.</summary>
    public static UInt128 Create(PeerHello own, Keyring keyring) => keyring.IsEmpty ? 0 : Compute(own, keyring.Primary);

    /// <summary>Any key of the keyring counts, because the nodes change their primary key one after the other.</summary>
    public static bool IsValid(PeerHello remote, Keyring keyring) =>
        remote.KeyProof != 0 && keyring.Keys.Any(key => Compute(remote, key) == remote.KeyProof);

    private static UInt128 Compute(PeerHello greeting, ReadOnlySpan<byte> key)
    {
        var text = $"keva greeting\n{greeting.Node}\n{greeting.Name}\n{greeting.PeerAddress}";
        return BinaryPrimitives.ReadUInt128LittleEndian(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text)));
    }
}
