using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Memory;
using Keva.Node.Transport.Associations;

namespace Keva.Node.Hosting.Settings;

/// <summary>
/// Divides a node's memory among its data and its queues. The data gets about half. Each queue gets the size in its setting, unless that
/// size is too large a share of a small node.
/// </summary>
internal sealed class MemoryPlan
{
    // The runtime, the actors and the connections need this much memory, whatever the data is.
    private const long FixedBytes = 128 << 20;

    // The records take up to a quarter more than they count, and the garbage collector needs headroom.
    private const double DataShare = 0.6;
    private const double MaxDataShare = 0.75;

    // Each queue gets at most this fraction of the memory.
    private const int QueueDivisor = 24;

    // The unread requests of all connections get this fraction.
    private const int InputDivisor = 8;

    private const int BytesPerConnection = 64 * 1024;
    private const long MaxUnreadChangeBytes = 64 << 20;

    // A node needs tens of seconds to replay this much log after a crash.
    private const long MaxLogBetweenCheckpoints = 256 << 20;

    // etcd's clients read the pages of a list at a past revision, and expect that past to last for a while.
    private const long HistoryBytesForEtcd = 64 << 20;

    // Groups with one order of revisions keep previous values, and a list needs its revision until its last page.
    private const long HistoryBytesForGroups = 32 << 20;
    // At full load, this holds a few seconds of short writes.
    private const long MaxChangeFeedBytes = 32 << 20;

    // This holds about a million short records.
    private const long MaxKeptMomentBytes = 256 << 20;

    private const long Mebibyte = 1 << 20;

    private readonly List<string> lowered = [];

    /// <param name="heapLimit">The most that the process may allocate.</param>
    /// <param name="ownsProcess">Whether the node is alone in its process. If not, the application keeps half of the heap.</param>
    public MemoryPlan(NodeSettings settings, long heapLimit, bool ownsProcess)
    {
        MemoryBytes = ownsProcess ? heapLimit : heapLimit / 2;
        AutomaticLimit = Math.Max((long)(DataShare * (MemoryBytes - FixedBytes)), MemoryBytes / 10);
        var limit = settings.Store.MaxBytes ?? AutomaticLimit;
        IsLimitTooHigh = limit > Math.Max(AutomaticLimit, MaxDataShare * (heapLimit - FixedBytes));

        // Every queue must take the largest write, and the next one.
        var twoWrites = (2L * (settings.Store.MaxKeyBytes + settings.Store.MaxValueBytes)) + (128 * 1024);
        var queue = Math.Max(MemoryBytes / QueueDivisor, twoWrites);
        Settings = Lower(settings, queue);
        Budgets = new MemoryBudgets
        {
            MaxDataBytes = limit,
            BookkeepingBytes = Math.Max(limit / 20, Mebibyte),
            MaxLogBytes = 2 * Math.Max(Settings.Journal.CheckpointMaxLogBytes, twoWrites),
            MaxGrownLogBytes = settings.Journal.LogGrowsWithData ? 2 * Math.Min(queue, MaxLogBetweenCheckpoints) : 0,
            FollowerLogBytes = 3 * queue,
            SnapshotWindowBytes = Math.Min(queue / 2, settings.Transport.SendBufferBytes / 4),
            AttachmentBytes = Math.Min(Attachments.DefaultMaxBytes, Math.Max(3 * queue, 2L * settings.Transport.MaxFrameBytes)),
            MaxRevisionBytes = Math.Max(Settings.Store.HistoryBytes, Mebibyte),
            UnreadChangeBytes = Math.Max(Math.Min(queue, MaxUnreadChangeBytes), twoWrites),
            UnreadAnswerBytes = queue,
            ConnectionInputBytes = MemoryBytes / InputDivisor / Settings.Http.MaxConnections,
            SavedHistoryBytes = settings.Store.HistoryBytes,
            OrderedHistoryBytes = Math.Min(HistoryBytesForGroups, queue / 2),
            ChangeFeedBytes = Math.Max(Math.Min(MaxChangeFeedBytes, queue / 2), twoWrites),
            KeptMomentBytes = Math.Min(queue, MaxKeptMomentBytes),
            KeepsPreviousValues = settings.KeepsPreviousValues,
            EvictPrefixes = Outermost(settings.Store.EvictPrefixes),
            Quotas = settings.Store.Quotas,
            MaxWatches = Math.Max(MemoryBudgets.MinWatches, Settings.Http.MaxConnections),
        };
    }

    /// <summary>The memory with which the node plans.</summary>
    public long MemoryBytes { get; }

    /// <summary>What <c>store.max-bytes = auto</c> stands for.</summary>
    public long AutomaticLimit { get; }

    /// <summary>Whether the operator has set a limit at which the node would run out of memory.</summary>
    public bool IsLimitTooHigh { get; }

    /// <summary>The settings with which the node runs.</summary>
    public NodeSettings Settings { get; }

    public MemoryBudgets Budgets { get; }

    /// <summary>The settings that were lowered, each with its new value.</summary>
    public IReadOnlyList<string> Lowered => lowered;

    private static ImmutableArray<byte[]> Outermost(ImmutableArray<string> prefixes) =>
    [
        .. prefixes.Distinct(StringComparer.Ordinal)
            .Where(prefix => !prefixes.Any(other => other.Length < prefix.Length && prefix.StartsWith(other, StringComparison.Ordinal)))
            .Select(Encoding.UTF8.GetBytes),
    ];

    private NodeSettings Lower(NodeSettings settings, long queue)
    {
        var connections = (int)Math.Min(settings.Http.MaxConnections, Math.Max(1, MemoryBytes / BytesPerConnection));
        if (connections < settings.Http.MaxConnections)
        {
            lowered.Add(string.Create(CultureInfo.InvariantCulture, $"http.max-connections to {connections}"));
        }

        var http = settings.Http;
        var journal = settings.Journal;
        var raft = settings.Raft;
        var store = settings.Store;
        var history = Math.Max(store.HistoryBytes, settings.EtcdEndpoint is null ? 0 : Math.Min(HistoryBytesForEtcd, queue / 2));
        return settings with
        {
            Http = http with { MaxConnections = connections, MaxQueuedBytes = Cap(queue, "http.max-queued-bytes", http.MaxQueuedBytes) },
            Journal = journal with
            {
                CheckpointMaxLogBytes = Cap(queue, "journal.checkpoint-max-log-bytes", journal.CheckpointMaxLogBytes),
            },
            Raft = raft with
            {
                MaxUncommittedBytes = Cap(queue, "raft.max-uncommitted-bytes", raft.MaxUncommittedBytes),
                RetainedLogBytes = Cap(queue / 2, "raft.retained-log-bytes", raft.RetainedLogBytes),
            },
            Store = store with { HistoryBytes = Cap(queue / 2, "store.history-bytes", history) },
        };
    }

    private long Cap(long max, string name, long value)
    {
        if (value > max)
        {
            lowered.Add($"{name} to {SizeText.Format(max)}");
        }

        return Math.Min(value, max);
    }
}
