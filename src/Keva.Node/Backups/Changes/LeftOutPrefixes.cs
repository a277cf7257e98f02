using System.Text;
using Keva.Store.Versions;

namespace Keva.Node.Backups.Changes;

/// <summary>The prefixes whose keys a chain leaves out, with their versions.</summary>
internal sealed class LeftOutPrefixes(IEnumerable<string> prefixes)
{
    private readonly byte[][] all = [.. prefixes.Select(Encoding.UTF8.GetBytes)];

    public bool Contains(ReadOnlySpan<byte> key)
    {
        key = VersionKeys.SubjectOf(key);
        foreach (var prefix in all)
        {
            if (key.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }
}
