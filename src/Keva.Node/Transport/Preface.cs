using Keva.Node.Base.Network;

namespace Keva.Node.Transport;

/// <summary>
/// The first eight bytes that each side sends. Their layout is the same in all versions: <c>KEVA</c>, the lowest and the highest protocol
/// version that the side speaks, and two zero bytes that a reader ignores. Both sides then use the highest version that both speak.
/// </summary>
internal readonly record struct Preface(byte LowestVersion, byte HighestVersion)
{
    public const int Size = 8;

    /// <summary>The protocol versions that this program speaks.</summary>
    public static readonly Preface Own = new(3, 3);

    private static ReadOnlySpan<byte> Magic => "KEVA"u8;

    public void Write(Span<byte> destination)
    {
        Magic.CopyTo(destination);
        destination[4] = LowestVersion;
        destination[5] = HighestVersion;
        destination[6..Size].Clear();
    }

    /// <summary>
    /// Returns false with the reason if <paramref name="bytes"/> are not a preface. The caller must pass <see cref="Size"/> bytes.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out Preface preface, out string problem)
    {
        preface = default;
        problem = "";
        if (FirstByte.WhyRefused(bytes[0]) is { } refusal)
        {
            problem = refusal;
        }
        else if (!bytes.StartsWith(Magic))
        {
            problem = "it is not a Keva node";
        }
        else if (bytes[4] == 0 || bytes[4] > bytes[5])
        {
            problem = $"its preface names no protocol version: {bytes[4]} to {bytes[5]}";
        }
        else
        {
            preface = new Preface(bytes[4], bytes[5]);
        }

        return problem.Length == 0;
    }

    /// <summary>
    /// Returns the version to use. If there is no common version, returns zero and a sentence that names the versions of both sides.
    /// </summary>
    public byte Agree(Preface remote, out string problem)
    {
        var version = Math.Min(HighestVersion, remote.HighestVersion);
        if (version >= Math.Max(LowestVersion, remote.LowestVersion))
        {
            problem = "";
            return version;
        }

        problem = $"no common protocol version: this node speaks {this}, the peer {remote}";
        if (remote.HighestVersion < LowestVersion)
        {
            problem += "; the peer's release is too old: stop all nodes, then start them with the new program";
        }

        return 0;
    }

    public override string ToString() =>
        LowestVersion == HighestVersion ? $"version {LowestVersion}" : $"versions {LowestVersion} to {HighestVersion}";
}
