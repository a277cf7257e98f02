using System.Net;

namespace Keva.Serf.Swim;

/// <summary>
/// Converts IP addresses to and from the raw bytes that gossip messages contain. Serf agents that listen on all interfaces write an IPv4
/// address in its 16-byte IPv4-mapped IPv6 form. Other nodes compare addresses byte by byte, so the two forms of one address would count as
/// different. Keva therefore passes addresses on unchanged and converts an address only to send a datagram to it.
/// </summary>
internal static class AddressBytes
{
    public static bool IsUsable(byte[]? address) => address is { Length: 4 or 16 };

    public static IPEndPoint ToEndPoint(byte[] address, int port) => new(Unmapped(new IPAddress(address)), port);

    public static byte[] ToBytes(IPAddress address) => Unmapped(address).GetAddressBytes();

    private static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
