using System.Security.Cryptography;

namespace Keva.Node.Hosting;

/// <summary>Generates random ids for nodes and clusters, so that each id is unique.</summary>
internal static class RandomId
{
    /// <summary>Never returns zero, because zero stands for no id.</summary>
    public static ulong Next()
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        ulong value;
        do
        {
            RandomNumberGenerator.Fill(bytes);
            value = BitConverter.ToUInt64(bytes);
        }
        while (value == 0);
        return value;
    }
}
