using System.Collections.Immutable;
using System.Text;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Memory;

/// <summary>Adds up the memory that the Raft groups of a node use. Any thread may use this class.</summary>
internal sealed class NodeMemory(MemoryBudgets budgets)
{
    private ImmutableArray<Account> accounts = [];
    private long usedBytes;
    private long reservedBytes;
    private long waitingLogBytes;
    private long logBytes;
    private long wantedLogBytes;
    private long keptMomentBytes;
    private long evictedKeys;
    private long newVictims;
    private long oldVictims;

    /// <summary>Only the simulator changes the budgets of a running node.</summary>
    public MemoryBudgets Budgets { get; set; } = budgets;

    public SnapshotWindows SnapshotWindows { get; } = new(budgets.SnapshotWindowBytes);

    public NodeCapacity Capacity => new(Volatile.Read(ref usedBytes), Budgets.MaxDataBytes);

    /// <summary>By how much the writes that this node has admitted as a leader, and has not applied yet, may raise the use.</summary>
    public long ReservedBytes => Volatile.Read(ref reservedBytes);

    /// <summary>The prefix of each quota.</summary>
    public ImmutableArray<byte[]> QuotaPrefixes { get; } = [.. budgets.Quotas.Select(quota => Encoding.UTF8.GetBytes(quota.Prefix))];

    /// <summary>The data of each quota's prefix.</summary>
    public QuotaCounters QuotaBytes { get; } = new(budgets.Quotas.Length);

    /// <summary>Like <see cref="ReservedBytes"/>, for each quota.</summary>
    public QuotaCounters ReservedQuotaBytes { get; } = new(budgets.Quotas.Length);

    /// <summary>The applied log that no durable checkpoint covers yet.</summary>
    public long LogBytes => Volatile.Read(ref logBytes);

    /// <summary>The present limit on <see cref="LogBytes"/>. At half of this limit, the node writes a checkpoint.</summary>
    public long MaxLogBytes => Math.Max(Budgets.MaxLogBytes, Math.Min(2 * Volatile.Read(ref wantedLogBytes), Budgets.MaxGrownLogBytes));

    /// <summary>The replaced records that the node keeps for the later pages of lists.</summary>
    public long KeptMomentBytes => Volatile.Read(ref keptMomentBytes);

    public long EvictedKeys => Volatile.Read(ref evictedKeys);

    /// <summary>The keys that this node has chosen to evict as a leader. New keys were written only seconds before.</summary>
    public (long New, long Old) Victims => (Volatile.Read(ref newVictims), Volatile.Read(ref oldVictims));

    public int GroupCount => Math.Max(1, accounts.Length);

    public ImmutableArray<GroupSize> GroupSizes => [.. accounts.Select(account => new GroupSize(account.Group, account.UsedBytes))];

    public NodeCapacity CapacityOfQuota(int quota) => new(QuotaBytes[quota], Budgets.Quotas[quota].MaxBytes);

    /// <summary>Opens the account of a group. Dispose of it after the group's actors have stopped.</summary>
    public Account Open(GroupId group)
    {
        var account = new Account(this, group);
        ImmutableInterlocked.Update(ref accounts, all => all.Add(account));
        return account;
    }

    /// <summary>The memory of one group. Each of its numbers is written by one actor only.</summary>
    internal sealed class Account(NodeMemory node, GroupId group) : IDisposable
    {
        private long usedBytes;
        private long reservedBytes;
        private long waitingLogBytes;
        private long logBytes;
        private long wantedLogBytes;
        private long historyBytes;
        private long keptMomentBytes;
        private volatile bool isCheckpointFailing;
        private volatile bool cannotEvict;
        private volatile bool isCatchingUp;
        private volatile EvictableBytes? evictable;

        /// <summary>Raised on any thread when the group should write a checkpoint, because the node's logs take too much.</summary>
        public event Action? CheckpointWanted;

        public NodeMemory Node => node;

        public GroupId Group => group;

        public long UsedBytes
        {
            get => Volatile.Read(ref usedBytes);
            set => Replace(ref usedBytes, ref node.usedBytes, value);
        }

        /// <summary>This group's part of <see cref="NodeMemory.ReservedBytes"/>.</summary>
        public long ReservedBytes
        {
            get => Volatile.Read(ref reservedBytes);
            set => Replace(ref reservedBytes, ref node.reservedBytes, value);
        }

        /// <summary>This group's part of <see cref="NodeMemory.QuotaBytes"/>.</summary>
        public QuotaCounters QuotaBytes { get; } = new(node.QuotaPrefixes.Length, node.QuotaBytes);

        /// <summary>This group's part of <see cref="NodeMemory.ReservedQuotaBytes"/>.</summary>
        public QuotaCounters ReservedQuotaBytes { get; } = new(node.QuotaPrefixes.Length, node.ReservedQuotaBytes);

        /// <summary>How much log would make the group's next checkpoint worth its cost.</summary>
        public long WantedLogBytes
        {
            get => Volatile.Read(ref wantedLogBytes);
            set => Replace(ref wantedLogBytes, ref node.wantedLogBytes, value);
        }

        /// <summary>This group's part of <see cref="NodeMemory.KeptMomentBytes"/>.</summary>
        public long KeptMomentBytes
        {
            get => Volatile.Read(ref keptMomentBytes);
            set => Replace(ref keptMomentBytes, ref node.keptMomentBytes, value);
        }

        public bool IsCheckpointFailing => isCheckpointFailing;

        /// <summary>The group's last count of the keys that it could evict; null before the first count.</summary>
        public EvictableBytes? Evictable
        {
            get => evictable;
            set => evictable = value;
        }

        /// <summary>Whether the group has long been without a leader. Then the node's other groups must free memory instead.</summary>
        public bool CannotEvict
        {
            get => cannotEvict;
            set => cannotEvict = value;
        }

        /// <inheritdoc cref="ReplicaUsage.IsCatchingUp"/>
        public bool IsCatchingUp
        {
            get => isCatchingUp;
            set => isCatchingUp = value;
        }

        private ReplicaUsage Usage => new(UsedBytes, Evictable, IsCatchingUp);

        /// <summary>An account for a group that runs by itself, without limits.</summary>
        public static Account Standalone() => new NodeMemory(MemoryBudgets.Unlimited).Open(GroupId.Zero);

        /// <summary>Returns the group's <see cref="EvictionFloor"/> on this node.</summary>
        public long FindEvictionFloor() => node.Budgets.EvictPrefixes.IsEmpty
            ? 0
            : EvictionFloor.Compute(
                Usage, [.. node.accounts.Where(other => other != this && !other.CannotEvict).Select(other => other.Usage)], node.Capacity);

        /// <inheritdoc cref="Victims"/>
        public void CountVictim(bool isNew) => Interlocked.Increment(ref isNew ? ref node.newVictims : ref node.oldVictims);

        public void CountEvicted(int keys) => Interlocked.Add(ref node.evictedKeys, keys);

        /// <summary>Reports the group's log. If the groups together have too much, asks the group with the most for a checkpoint.</summary>
        /// <param name="waiting">The log that waits for the next checkpoint.</param>
        /// <param name="beingWritten">The log that the running checkpoint will cover.</param>
        /// <param name="isFailing">Whether the last checkpoint could not be written.</param>
        public void ReportLog(long waiting, long beingWritten, bool isFailing)
        {
            isCheckpointFailing = isFailing;
            Replace(ref logBytes, ref node.logBytes, waiting + beingWritten);
            Replace(ref waitingLogBytes, ref node.waitingLogBytes, isFailing ? 0 : waiting);
            if (Volatile.Read(ref node.waitingLogBytes) >= node.MaxLogBytes / 2)
            {
                node.accounts.MaxBy(account => Volatile.Read(ref account.waitingLogBytes))?.CheckpointWanted?.Invoke();
            }
        }

        /// <summary>
        /// Returns how large this group's history may be. Groups with a short history keep it, and the others share the rest equally.
        /// </summary>
        /// <param name="held">The size of this group's history now.</param>
        /// <param name="budget">The limit for all groups together.</param>
        public long HistoryShare(long held, long budget)
        {
            Volatile.Write(ref historyBytes, held);
            var all = node.accounts;
            var share = budget / Math.Max(1, all.Length);
            for (var before = -1L; share > before;)
            {
                var rest = budget;
                var sharers = 1;
                foreach (var other in all)
                {
                    var bytes = other == this ? 0 : Volatile.Read(ref other.historyBytes);
                    (rest, sharers) = bytes <= share ? (rest - bytes, sharers) : (rest, sharers + 1);
                }

                before = share;
                share = Math.Max(share, rest / sharers);
            }

            return share;
        }

        public void Dispose()
        {
            ImmutableInterlocked.Update(ref node.accounts, all => all.Remove(this));
            UsedBytes = 0;
            ReservedBytes = 0;
            QuotaBytes.Clear();
            ReservedQuotaBytes.Clear();
            WantedLogBytes = 0;
            KeptMomentBytes = 0;
            ReportLog(0, 0, isFailing: false);
        }

        private static void Replace(ref long own, ref long total, long value)
        {
            if (value != own)
            {
                Interlocked.Add(ref total, value - own);
                Volatile.Write(ref own, value);
            }
        }
    }
}
