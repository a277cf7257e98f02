namespace Keva.Store;

/// <summary>
/// A lease of etcd's protocol is a session whose id has a fixed upper half. The lower half is the lease's id. That id is public, whereas
/// the id of any other session is a secret.
/// </summary>
internal static class Leases
{
    // Part of the format of the log: "etcdleas" in ASCII.
    private const ulong UpperHalf = 0x657463646c656173;

    /// <summary>The beginning of the keys of all leases' records.</summary>
    public static readonly ReadOnlyMemory<byte> Prefix = KeyOf(0).AsMemory(..^sizeof(long));

    public static bool IsLease(UInt128 session) => (ulong)(session >> 64) == UpperHalf;

    /// <summary>Lease 0 stands for no session.</summary>
    public static UInt128 SessionOf(long lease) => lease == 0 ? UInt128.Zero : new UInt128(UpperHalf, unchecked((ulong)lease));

    /// <summary>Returns 0 if the session is not a lease.</summary>
    public static long IdOf(UInt128 session) => IsLease(session) ? unchecked((long)(ulong)session) : 0;

    public static byte[] KeyOf(long lease) => SystemKeys.Session(new UInt128(UpperHalf, unchecked((ulong)lease)));
}
