using Keva.Api;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base;

namespace Keva.Node.Backups.Copies;

/// <summary>
/// Keeps a restorable copy of a cluster's backups and changes. It copies from two nodes, so that a restart of one leaves no gap. The caller
/// runs one loop of steps for each address, so a hung node holds up no other.
/// </summary>
/// <param name="log">Gets a line for each event that an operator may want to see.</param>
internal sealed class BackupFollower(IBackupDisk disk, CopyLimits limits, TimeProvider clock, Action<string> log) : IDisposable
{
    /// <summary>After this time, another node stands in for a source that fails, or whose changes have stopped.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(5);

    private const int Sources = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StandbyInterval = TimeSpan.FromSeconds(3);

    // A substitute costs a whole backup. So while the other source keeps the copy current, a node gets time for its restart.
    private static readonly TimeSpan MaxSilenceBesideOther = TimeSpan.FromSeconds(30);

    // After this time, a substitute stands in for good, and its older files are copied, too.
    private static readonly TimeSpan MaxAbsence = TimeSpan.FromHours(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, Source> sources = new(StringComparer.Ordinal);
    private readonly Dictionary<IBackupFiles, Source> lastAnswers = [];
    private string? clusterId;

    /// <summary>While this is true, no file is renamed or deleted, so that an upload finds the files that it has listed.</summary>
    public bool HoldsFiles { get; set; }

    /// <summary>The cluster that has answered last; null until a node has answered.</summary>
    public string? ClusterId => Read(_ => clusterId);

    /// <summary>Null until the directory has a restorable state of the cluster that has answered last.</summary>
    public SafePoint? Safe => Read(all => all.Select(source => source.Copy.Safe).MaxBy(safe => safe?.Timestamp));

    /// <summary>Changes with each change of the directory.</summary>
    public long Version => Read(all => all.Sum(source => source.Copy.Version));

    /// <summary>Null unless a backup is on its way.</summary>
    public string? Progress => Read(all => all.Select(source => source.Copy.Progress).FirstOrDefault(text => text is not null));

    /// <summary>How old a copy may get without a fault; null until a node has answered.</summary>
    public TimeSpan? UsualAge => Read(all => all.Min(source => (TimeSpan?)source.UsualAge));

    /// <summary>Asks a node for its files, and copies for about a second if it is one of the sources. Returns how long to pause.</summary>
    /// <exception cref="IOException">The node or the directory fails, or the node's latest files are damaged.</exception>
    public async Task<TimeSpan> StepAsync(IBackupFiles node, CancellationToken cancellation)
    {
        var (source, listing, isFitting) = await ListAsync(node, cancellation);
        if (!TryBegin(source, node, out var withHistory))
        {
            return StandbyInterval;
        }

        try
        {
            // If the list lacks files that the source needs, the next step asks again at once.
            var hasMore = true;
            if (isFitting)
            {
                hasMore = await source.Copy.StepAsync(node, listing, withHistory, cancellation);
            }

            var damage = source.Copy.Damage;
            if (damage is null)
            {
                source.WorkedAt = clock.GetTimestamp();
            }

            if (hasMore)
            {
                return TimeSpan.Zero;
            }

            if (damage is not null)
            {
                throw new IOException(damage);
            }

            return PollInterval;
        }
        finally
        {
            End(source);
        }
    }

    /// <summary>Call this for all nodes before the first step, so that the follower can choose among them.</summary>
    public Task MeetAsync(IBackupFiles node, CancellationToken cancellation) => ListAsync(node, cancellation);

    /// <summary>Call this when an address is no longer used.</summary>
    public void Forget(IBackupFiles node)
    {
        lock (gate)
        {
            lastAnswers.Remove(node);
        }
    }

    public void Dispose()
    {
        foreach (var source in sources.Values.ToList())
        {
            source.Copy.Dispose();
        }
    }

    private T Read<T>(Func<IEnumerable<Source>, T> read)
    {
        lock (gate)
        {
            return read(sources.Values.Where(source => source.State.ClusterId == clusterId));
        }
    }

    /// <returns>Also whether the list has the numbers that the source needs. Another node may have taken over the address.</returns>
    private async Task<(Source Source, NodeListing Listing, bool IsFitting)> ListAsync(IBackupFiles node, CancellationToken cancellation)
    {
        var expected = Read(_ => lastAnswers.GetValueOrDefault(node));
        var askedAt = clock.GetTimestamp();
        var from = expected?.Address == node ? expected.Copy.From : long.MaxValue;
        var state = await node.ListAsync(from, cancellation);

        // These two texts become a part of file names.
        if (NodeName.Validate(state.Node) is not null || NodeName.Validate(state.ClusterId) is not null)
        {
            throw new IOException("the node's name or its cluster's id is malformed");
        }

        var owner = BackupFiles.OwnerOf(state);
        var source = Read(_ => sources.GetValueOrDefault(owner));
        if (source is null)
        {
            var files = await CopiedFiles.ReadAsync(disk, owner, limits, cancellation);
            source = new Source(new NodeCopy(files, disk, clock, log), state, askedAt);
        }

        lock (gate)
        {
            if (clusterId != state.ClusterId)
            {
                log($"following the cluster {state.ClusterId}");
            }

            // The loop for another address of this node may have added the source meanwhile.
            sources.TryAdd(owner, source);
            source = sources[owner];
            lastAnswers[node] = source;
            source.State = state;
            if (state.Changes is { } changes)
            {
                source.ChangesReach = askedAt - (long)(changes.AgeMs / 1000.0 * clock.TimestampFrequency);
            }

            clusterId = state.ClusterId;
            if (source.Address is null)
            {
                source.WorkedAt = askedAt;
            }

            if (expected is not null && expected.State.Node != state.Node)
            {
                throw new IOException("another node answers here than before. Behind a balancer, the follower must stay with one node");
            }

            var listing = NodeListing.Of(state, askedAt);
            var isFitting = source == expected && from <= source.Copy.From;
            return (source, listing, isFitting);
        }
    }

    /// <param name="withHistory">False for a substitute, of which only the latest state is needed.</param>
    private bool TryBegin(Source source, IBackupFiles node, out bool withHistory)
    {
        lock (gate)
        {
            // The nodes with the most copied backups stay the sources, also after a restart of the follower.
            var ranked = sources.Values.Where(other => other.State.ClusterId == source.State.ClusterId)
                .OrderBy(other => (!other.State.SavesChanges, -other.Copy.Backups))
                .ThenBy(other => other.State.Node, StringComparer.Ordinal)
                .ToArray();
            var better = ranked.TakeWhile(other => other != source).ToArray();
            var isCurrent = better.Any(other => other.Copy.Safe is { } safe && clock.GetElapsedTime(safe.Timestamp) < other.UsualAge);
            var patience = isCurrent ? MaxSilenceBesideOther : MaxSilence;
            var isChosen = better.Count(other => Outranks(other, source, patience)) < Sources;
            withHistory = better.Count(other => Outranks(other, source, MaxAbsence)) < Sources;

            // A node may have several addresses. One of them is enough, as long as it works.
            var isTaken = source.Address is { } used && used != node && clock.GetElapsedTime(source.WorkedAt) < MaxSilence;
            if (source.IsBusy || isTaken)
            {
                return false;
            }

            var wasChosen = source.Address is not null;
            if (isChosen != wasChosen)
            {
                log(isChosen ? $"copying from {source.State.Node}" : $"no longer copying from {source.State.Node}");
            }

            source.Address = isChosen ? node : null;
            source.IsBusy = isChosen;
            return isChosen;
        }
    }

    /// <summary>Whether a node with a better rank keeps its place. While no node saves changes, a substitute would not help.</summary>
    private bool Outranks(Source better, Source candidate, TimeSpan patience)
    {
        if (clock.GetElapsedTime(better.WorkedAt) >= patience)
        {
            return false;
        }

        var isCandidateCurrent = candidate.State.Changes?.AgeMs < MaxSilence.TotalMilliseconds;
        return !isCandidateCurrent || clock.GetElapsedTime(better.ChangesReach) < patience;
    }

    private void End(Source source)
    {
        try
        {
            // Also after a failure, because the disk may be full.
            if (!HoldsFiles)
            {
                source.Copy.Tidy();
            }
        }
        finally
        {
            source.IsBusy = false;
        }
    }

    private sealed class Source(NodeCopy copy, BackupFilesModel state, long metAt)
    {
        public NodeCopy Copy => copy;

        public BackupFilesModel State { get; set; } = state;

        /// <summary>The address from which the follower copies; null unless the node is one of the sources.</summary>
        public IBackupFiles? Address { get; set; }

        /// <summary>The time of the last successful step. For a node that is no source: the time of its last answer.</summary>
        public long WorkedAt { get; set; } = metAt;

        /// <summary>The timestamp up to which the node has saved changes. Until the node names one, the time of its first answer.</summary>
        public long ChangesReach { get; set; } = metAt;

        public bool IsBusy { get; set; }

        public TimeSpan UsualAge =>
            MaxSilence + TimeSpan.FromSeconds(State.SavesChanges ? 0 : 2 * Math.Clamp(State.IntervalSeconds, 0, int.MaxValue));
    }
}
