using System.Text;

namespace Keva.Node.Recovery.Offline;

/// <summary>Finds keys that have one of several prefixes.</summary>
internal sealed class PrefixFilter(IReadOnlyList<string> prefixes)
{
    private readonly byte[][] bytes = [.. prefixes.Select(Encoding.UTF8.GetBytes)];
    private readonly bool[] used = new bool[prefixes.Count];

    /// <summary>A prefix that no key has matched so far; null if there is none.</summary>
    public string? Unused => Array.IndexOf(used, false) is >= 0 and var at ? prefixes[at] : null;

    public bool Contains(ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < bytes.Length; i++)
        {
            if (key.StartsWith(bytes[i]))
            {
                return used[i] = true;
            }
        }

        return false;
    }
}
