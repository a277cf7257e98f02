using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Membership.Stops;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Hosting.Reconciling;

/// <summary>Writes the desired number of members into group 0, and warns if the members or the files stay different.</summary>
internal sealed class MemberCount(ReconcilerSetup setup, NumberedNames names)
{
    private const string Remedy = "set the number of members in the desired state (with Helm: replicaCount, and not kubectl scale)";

    // A restart, or a desired state that arrives late, needs no warning.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly ClusterViewHolder views = setup.Operations.Views;
    private readonly IKeyStore main = setup.Operations.Main;
    private readonly DesiredMembersPolicy policy = new();
    private long agreedAt = setup.Clock.GetTimestamp();

    // Null until the node has been ready.
    private MemberRecords? lastRecords;

    /// <summary>Every node calls this after it has read its file.</summary>
    public async Task PublishAsync(int inFile)
    {
        var records = views.WasReady ? await MemberRecords.ReadAsync(main, ReadConsistency.Stale) : null;
        if (records is null)
        {
            return;
        }

        lastRecords = records;
        var view = views.Current;
        var inLiveFiles = DesiredMembersPolicy.FindLiveFiles(records, view.Health.Members).Select(files => files.Key);
        var shouldWrite = policy.ShouldWrite(inFile, records.Desired, setup.Operations.Stops.IsTerminating, inLiveFiles);
        if (view.Leader.IsNone)
        {
            return;
        }

        if (shouldWrite)
        {
            await main.TransactAsync(records.ToDesire(inFile));
        }

        if (!records.InFiles.Contains(KeyValuePair.Create(view.SelfName, inFile)))
        {
            await main.TransactAsync(MemberRecords.ToReportFile(view.SelfName, inFile));
        }
    }

    /// <summary>Returns null unless this node leads, and the members or the files have been different for a while.</summary>
    public async Task<Finding?> CheckAsync(int wanted, bool leads)
    {
        var view = views.Current;
        var surplus = FindSurplus(view, wanted);
        var missing = FindMissing(view, wanted);
        var disagreement = FindDisagreement(view);
        if (!leads || (surplus.Length + missing.Length == 0 && disagreement is null))
        {
            agreedAt = setup.Clock.GetTimestamp();
        }

        if (setup.Clock.GetElapsedTime(agreedAt) < Patience)
        {
            return null;
        }

        if (disagreement is not null)
        {
            return disagreement;
        }

        var desire = string.Create(CultureInfo.InvariantCulture, $"The desired state has members = {wanted}");
        if (surplus.Length == 0)
        {
            return new Finding(
                $"{desire}, but the cluster lacks {NameList.Join(missing)}.", $"Start these nodes. To remove them, {Remedy}.");
        }

        var last = await setup.Actors.Get<StopArbiterActor>()
            .AskWithinAsync<RemovalEnded>(GetLastRemoval.Instance, StopArbiterActor.Interval, setup.Clock);
        return new Finding(
            $"{desire}, but the cluster also has {NameList.Join(surplus)}.",
            last?.Failure?.Message ?? $"The leader removes these members when they stop. To keep them, {Remedy}.");
    }

    private static string Describe(IGrouping<int, string> files) =>
        string.Create(CultureInfo.InvariantCulture, $"members = {files.Key} on {NameList.Join(files.Order(StringComparer.Ordinal))}");

    private Finding? FindDisagreement(ClusterView view)
    {
        if (lastRecords is null || DesiredMembersPolicy.FindLiveFiles(lastRecords, view.Health.Members) is not { Count: > 1 } files)
        {
            return null;
        }

        return new Finding(
            $"The desired state has {string.Join(", and ", files.OrderBy(same => same.Key).Select(Describe))}.",
            $"Give all nodes the same {setup.Membership.DesiredStateFile}. Until then, the number that removes the fewest members counts.");
    }

    private string[] FindSurplus(ClusterView view, int wanted) =>
        [.. view.Members.Where(member => view.IsMember(member.Id) && names.IsSurplus(member.Name, wanted)).Select(member => member.Name)];

    // Only the highest names show a wrong number. Any other missing node is an ordinary failure.
    private string[] FindMissing(ClusterView view, int wanted) =>
    [
        .. names.Take(wanted).Reverse()
            .TakeWhile(name => !view.Members.Any(member => member.Name == name && member.Status != MemberStatus.Failed))
            .Reverse(),
    ];
}
