using System.Collections.Concurrent;

namespace Keva.Client.Mirroring;

/// <summary>Remembers, for the health check, which mirrors of a client serve old values. Any thread may use this class.</summary>
internal sealed class OutdatedMirrors
{
    private readonly ConcurrentDictionary<MirrorLoop, string> problems = new();

    public void Add(MirrorLoop mirror, string prefix, KevaException error) =>
        problems[mirror] = $"The mirror of '{prefix}' serves old values: {error.Message}";

    public void Remove(MirrorLoop mirror) => problems.TryRemove(mirror, out _);

    public IEnumerable<string> Describe() => problems.Values.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
}
