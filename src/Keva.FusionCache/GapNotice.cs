namespace Keva.FusionCache;

/// <summary>A message that tells all instances that a change of the cache was not announced, so that they expire their entries.</summary>
internal static class GapNotice
{
    // FusionCache's messages begin with the version of their format. No format has this version.
    private const byte Marker = 0xFF;

    public static byte[] Create() => [Marker];

    public static bool IsNotice(ReadOnlySpan<byte> message) => message is [Marker, ..];
}
