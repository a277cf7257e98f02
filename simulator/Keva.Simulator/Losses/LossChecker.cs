using Keva.Node.Gateway;
using Keva.Node.Recovery.Repairs;
using Keva.Store;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Losses;

/// <summary>
/// Checks what a repair has kept. Each key must be at least as new as in the backup, and as in each surviving copy of its group, unless a
/// plan has named that copy as a loss. A write that was acknowledged after the loss must stay, and a refused write must never appear.
/// </summary>
internal sealed class LossChecker(IReadOnlyList<KeyLedger> keys)
{
    private readonly Dictionary<KeyLedger, int> inBackup = [];
    private readonly Dictionary<KeyLedger, int> atLoss = [];
    private readonly List<(KeyLedger Key, string Group, string Node, int Version)> copies = [];
    private readonly HashSet<(string Group, string Node)> named = [];
    private readonly HashSet<string> givenUp = new(StringComparer.Ordinal);
    private SpaceTable table = SpaceTable.Empty;

    /// <summary>Call this before a backup begins. Call the result if the backup succeeds.</summary>
    public Action BeginBackup()
    {
        var versions = keys.Select(key => (key, key.Acknowledged)).ToList();
        return () => versions.ForEach(version => inBackup[version.key] = version.Acknowledged);
    }

    /// <param name="committed">The table of spaces at the loss.</param>
    /// <param name="replicas">The state of each surviving replica after its whole log.</param>
    public void OnLoss(SpaceTable committed, IReadOnlyList<(string Node, string Group, StateMachine State)> replicas)
    {
        // A survivor's log may switch a slice that was not known to be switched. The keys then belong to the new group.
        table = replicas.Where(replica => replica.Group.Length == 0).Select(replica => replica.State.Spaces).Prepend(committed)
            .MaxBy(known => known.StoredLayout?.Number ?? 0)!;
        var mains = replicas.Where(replica => replica.Group.Length == 0).Select(replica => replica.State).ToArray();
        foreach (var key in keys)
        {
            atLoss[key] = key.Acknowledged;
            copies.AddRange(replicas.Where(replica => replica.Group == GroupOf(key)).Select(replica => (
                key,
                replica.Group,
                replica.Node,
                Math.Max(key.AcknowledgedIn(replica.State, replica.Group), key.DecidedFor(replica.State, replica.Group, mains)))));
        }
    }

    /// <summary>Call this when the operator has read a plan, and begins to carry it out.</summary>
    public void OnPlan(RepairPlan plan)
    {
        named.UnionWith(plan.Losses.Select(loss => (loss.Group, loss.Node)));

        // The plan tells the operator to restore such keys by hand.
        givenUp.UnionWith(plan.Losses.Where(loss => loss.Kind == LossKind.MovedKeys).Select(loss => loss.Group));
    }

    /// <summary>The operator gives up the keys of a group, as a plan has offered.</summary>
    public void OnGivenUp(string group) => givenUp.Add(group);

    /// <summary>The operator will never find this survivor.</summary>
    public void OnNeverFound(string node) => copies.RemoveAll(copy => copy.Node == node);

    /// <summary>A replica of a former group would mistake itself for a replica of a new group with the same number.</summary>
    public void CheckNumbers(SpaceTable now)
    {
        foreach (var space in now.All)
        {
            var former = table.All.FirstOrDefault(one => one.Group == space.Group);
            Require(
                former is null || (former.Name, former.Start) == (space.Name, space.Start),
                "a group id is never used again",
                $"group {space.Group} was {former?.Name}, and is now {space.Name}");
        }
    }

    /// <summary>These rules hold at any time. No write to the key may be in flight.</summary>
    public void CheckWrites(KeyLedger key, ReadOutcome read)
    {
        var shown = Describe(key, read);
        Require(!read.Found || !key.WasRefused(KeyLedger.VersionOf(read.Value.Span)), "a refused write never takes effect", $"{shown}");
        Require(
            (atLoss.TryGetValue(key, out var before) && key.Acknowledged == before) || key.IsAtLeast(read, key.Acknowledged),
            "a write after a repair is never lost",
            $"{shown}, but version {key.Acknowledged} was acknowledged");
    }

    /// <summary>Call this when the operator has found all survivors.</summary>
    public void Check(KeyLedger key, ReadOutcome read)
    {
        CheckWrites(key, read);
        Require(
            key.Revisions.Zip(key.Revisions.Skip(1)).All(pair => pair.First < pair.Second),
            "revisions never fall",
            $"{key.Key} had the revisions {string.Join(' ', key.Revisions)}");
        if (givenUp.Contains(GroupOf(key)))
        {
            return;
        }

        var (saved, shown) = (inBackup.GetValueOrDefault(key), Describe(key, read));
        Require(key.IsAtLeast(read, saved), "no key is older than the backup", $"{shown}, but the backup has version {saved}");
        foreach (var copy in copies.Where(copy => copy.Key == key && !named.Contains((copy.Group, copy.Node))))
        {
            Require(
                key.IsAtLeast(read, copy.Version) || IsBehindNamedCopy(copy),
                "a repair names each better copy that it gives up",
                $"{shown}, but {copy.Node} had version {copy.Version}");
        }
    }

    /// <param name="start">The revision at which a cluster would begin, if the operator restored the backup after the repair.</param>
    public void CheckRestore(long start)
    {
        var highest = keys.SelectMany(key => key.Revisions).DefaultIfEmpty().Max();
        Require(start > highest, "revisions never fall", $"a restore begins at {start}, but a client has the revision {highest}");
    }

    // Of the copies of one group, a plan names only the best.
    private bool IsBehindNamedCopy((KeyLedger Key, string Group, string Node, int Version) copy) =>
        copies.Exists(other => other.Key == copy.Key && other.Version >= copy.Version && named.Contains((other.Group, other.Node)));

    private string Describe(KeyLedger key, ReadOutcome read) =>
        $"{key.Key} of '{GroupOf(key)}' {(read.Found ? $"has version {KeyLedger.VersionOf(read.Value.Span)}" : "is absent")}";

    private string GroupOf(KeyLedger key) => table.OwnerOf(key.Bytes).Name;
}
