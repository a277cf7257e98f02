using Keva.Raft.Log;

namespace Keva.Raft.Membership;

/// <summary>
/// The configurations in a server's log. A server uses the latest one as soon as it is in the log, whether or not it is
/// committed (§4.1). If a conflict removes the entry, the server returns to the configuration before it.
/// </summary>
internal sealed class ConfigurationHistory
{
    // The first element is the configuration that was in effect at the start of the log. The other elements are log entries, sorted by
    // index.
    private readonly List<(LogIndex Index, ClusterConfiguration Configuration)> configurations = [];

    /// <param name="start">The start of the log.</param>
    /// <param name="atStart">The configuration that was in effect at the start of the log.</param>
    public ConfigurationHistory(LogIndex start, ClusterConfiguration atStart) => configurations.Add((start, atStart));

    public ClusterConfiguration Latest => configurations[^1].Configuration;

    /// <summary>The configuration before the latest one; the latest one itself if no other is known.</summary>
    public ClusterConfiguration BeforeLatest => configurations[Math.Max(0, configurations.Count - 2)].Configuration;

    /// <summary>
    /// The log index of the latest configuration. If that configuration is older than all entries in the log, this is the start of the log.
    /// </summary>
    public LogIndex LatestIndex => configurations[^1].Index;

    /// <summary>The configuration that was in effect when the entry at <paramref name="index"/> was written.</summary>
    public ClusterConfiguration AsOf(LogIndex index) =>
        configurations.FindLast(known => known.Index <= index).Configuration ?? configurations[0].Configuration;

    /// <summary>
    /// Records the configurations among newly appended entries. Any old entries at or after the index of the first new entry have been
    /// removed from the log. Returns whether the latest configuration has changed.
    /// </summary>
    public bool Append(ReadOnlySpan<LogEntry> entries)
    {
        var before = configurations[^1];
        var first = entries[0].Index;
        while (configurations.Count > 1 && LatestIndex >= first)
        {
            configurations.RemoveAt(configurations.Count - 1);
        }

        foreach (ref readonly var entry in entries)
        {
            if (entry.Kind == EntryKind.Configuration)
            {
                var isReadable = ClusterConfigurationCodec.TryDecode(entry.Payload.Span, out var configuration);
                Invariant.Check(isReadable, "a configuration entry contains a valid configuration");
                configurations.Add((entry.Index, configuration));
            }
        }

        return configurations[^1] != before;
    }

    /// <summary>Called when the log has been trimmed, so that it now starts at <paramref name="start"/>.</summary>
    public void TrimTo(LogIndex start)
    {
        while (configurations.Count > 1 && configurations[1].Index <= start)
        {
            configurations.RemoveAt(0);
        }
    }

    /// <summary>A snapshot has replaced the log.</summary>
    public void ResetTo(LogIndex start, ClusterConfiguration atStart)
    {
        configurations.Clear();
        configurations.Add((start, atStart));
    }
}
