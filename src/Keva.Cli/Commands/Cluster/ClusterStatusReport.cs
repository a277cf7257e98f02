using System.Globalization;
using Keva.Api;
using Keva.Cli.Commands.Spreading;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Node.Base.Text;
using Keva.Node.Health;
using Keva.Node.Http.Routes.Cluster;
using Keva.Node.Telemetry.Warnings;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Cli.Commands.Cluster;

/// <summary>The state of a member. If the member does not answer, this is what other members know about it.</summary>
internal sealed record MemberStatusLine(
    string Name,
    string Role,
    string Status,
    string KevaAddress,
    string HttpAddress,
    bool Answers,
    string? Problem,
    string? Leader,
    long? Term,
    long? AppliedIndex,
    long? Behind,
    string? StateHash,
    bool? Ready,
    string? NotReadyReason,
    string? Version,
    string? Tls,
    string Standing,
    long? UsedBytes,
    long? MaxBytes)
{
    /// <summary>The version without the commit.</summary>
    internal string? Release => Version?.Split('+')[0];

    public string? Quarantine { get; init; }

    public string? LostVote { get; init; }

    public BackupStatusModel? Backup { get; init; }
}

/// <summary>A warning, together with the name of the node that reported it.</summary>
internal sealed record NodeWarning(
    string Node, string Code, DateTime? Since, string Text, string? Hint, IReadOnlyList<DetourModel>? Detours = null);

/// <summary>
/// The state of a cluster: what is wrong, how many failures the cluster still tolerates, and what is safe to do. It combines what one node
/// knows with what each member says about itself.
/// </summary>
internal sealed class ClusterStatusReport
{
    // The first release that reads the lowest command version at which nodes serve.
    private static readonly Version FloorRelease = new(1, 3);

    private readonly ClusterModel basis;
    private readonly HealthAdvice advice;
    private readonly MemberStatusLine[] tooOld;

    /// <param name="seen">The cluster as seen by the node that the command asked first.</param>
    /// <param name="answers">The answers of all members.</param>
    /// <param name="spaces">The state of the spaces.</param>
    public ClusterStatusReport(ClusterModel seen, IReadOnlyList<MemberAnswer> answers, SpaceSurvey spaces)
    {
        Seen = seen;
        Spaces = spaces;
        var views = answers.Select(answer => answer.View).OfType<ClusterModel>().Append(seen).Distinct().ToList();

        // The term, the commit index and the state of a node in quarantine say nothing about the cluster.
        views = [.. views.Where(view => view.Find(view.Node)?.Quarantine is null).DefaultIfEmpty(seen)];

        // The leader knows how much of the log the other members have, and which of them answer. If several members claim to be the leader,
        // believe the one with the highest term.
        basis = views.Where(view => view.Node is not null && view.Leader == view.Node).MaxBy(view => view.Term)
            ?? seen;
        Leader = basis.Leader ?? views.Where(view => view.Leader is not null).MaxBy(view => view.Term)?.Leader;
        Term = views.Max(view => view.Term);
        CommitIndex = views.Max(view => view.CommitIndex);
        State = new StateHashComparison(views);
        VouchedFor = MemberSurvey.ReachesOnlyOneNode(seen, answers)
            ? [.. seen.Members.Where(member => member.Name != seen.Node && member.IsUp).Select(member => member.Name)]
            : [];
        Health = SurveyedHealth.Evaluate(basis, views, answers, hasLeader: Leader is not null, VouchedFor);

        // A node that is not ready may have an old table of spaces.
        var summary = views.Where(view => view.Ready).OrderBy(view => view != basis).DefaultIfEmpty(seen)
            .Select(view => view.Health.Spaces)
            .FirstOrDefault(reported => reported is not null);
        Overall = new OverallHealth(Health, summary ?? SpaceSummary.None)
        {
            Detours = SurveyedHealth.DetoursOf(answers),
            KeptByLeader = SurveyedHealth.KeptByLeader(basis, views),
        };
        Members = [.. basis.Members.Select(member => LineOf(member, answers.FirstOrDefault(answer => answer.Name == member.Name)) with
        {
            // A node that has started since the change may not know it.
            LostVote = member.IsVoter ? null : views.Select(view => view.Find(member.Name)?.LostVote).OfType<string>().FirstOrDefault(),
        })];
        Warnings = [.. answers.SelectMany(answer => answer.Warnings.Select(warning =>
            new NodeWarning(answer.Name, warning.Code, warning.Since, warning.Text, warning.Hint, warning.Detours)))];

        // A node that is too old has never read the entry that raised the version.
        tooOld = views.Max(view => view.CommandVersion) >= CommandVersions.Floor ? [.. Members.Where(IsTooOld)] : [];
        advice = new HealthAdvice(Overall) { TooOld = [.. tooOld.Select(member => member.Name)] };
    }

    private string ReserveClause =>
        basis.ReservedBytes is { } reserved ? $"; {SizeText.Format(reserved)} of that is reserved for versions" : "";

    /// <summary>Builds the report by querying the given node, and then every member that this node knows.</summary>
    public static async Task<ClusterStatusReport> CollectAsync(NodeConnection node, CancellationToken cancellation)
    {
        var seen = await new ClusterClient(node).GetAsync(cancellation);
        var spread = SpreadClient.TryGetAsync(node.Requester, cancellation);
        var spaces = SpaceSurvey.CollectAsync(node, cancellation);
        var answers = await MemberSurvey.AskAllAsync(node, seen, cancellation);
        if (MemberSurvey.ReachesOnlyOneNode(seen, answers))
        {
            // The other members may just have failed instead. So only the node's newest view counts.
            seen = await new ClusterClient(node).GetAsync(cancellation);
            answers = [.. answers.Select(answer => answer.View is null ? answer : answer with { View = seen })];
        }

        return new ClusterStatusReport(seen, answers, await spaces)
        {
            Spread = await spread is { Parts: > 0 } or { Move: not null } ? await spread : null,
        };
    }

    public ClusterModel Seen { get; }

    /// <summary>The running members that only the asked node reaches. See <see cref="MemberSurvey.ReachesOnlyOneNode"/>.</summary>
    public IReadOnlyList<string> VouchedFor { get; }

    public string? Leader { get; }

    public long Term { get; }

    /// <summary>The highest commit index that any member knows.</summary>
    public long CommitIndex { get; }

    /// <summary>The health of the cluster, derived from the answers of the leader and of all members.</summary>
    public ClusterHealth Health { get; }

    /// <summary>The health of the main Raft group and of all spaces.</summary>
    public OverallHealth Overall { get; }

    public SpaceSurvey Spaces { get; }

    /// <summary>The layout; null if the cluster has no parts and moves no keys, or if the node does not report it.</summary>
    public SpreadModel? Spread { get; init; }

    public bool AreSpacesWhole => Overall.Spaces.Whole == Overall.Spaces.Count;

    /// <summary>One line about all spaces, and a few about those that have a problem. Empty if there is no space.</summary>
    public IEnumerable<string> SpaceSentences => Overall.Spaces is { Count: > 0 } all
        ? Spaces.Problems.Prepend(string.Create(
                CultureInfo.InvariantCulture, $"{all.Whole} of {all.Count} {(all.Whole == 1 ? "has all its" : "have all their")} members"))
        : [];

    /// <summary>
    /// The members that are safe to stop, one at a time. If one of these members stops, the cluster and all spaces keep working.
    /// </summary>
    public IEnumerable<string> MayStop => Overall.MayStop.Select(member => member.Name);

    /// <summary>How many more failures the cluster and all spaces tolerate.</summary>
    private int FailureTolerance => Math.Max(0, Overall.Spare);

    public StateHashComparison State { get; }

    public IReadOnlyList<MemberStatusLine> Members { get; }

    public IReadOnlyList<NodeWarning> Warnings { get; }

    public bool HasQuorum => Leader is not null && Health.HasMajority == true;

    /// <summary>
    /// Whether everything works. Warnings about missing TLS or tokens do not count, because the operator has chosen to run without them.
    /// </summary>
    public bool IsHealthy => HasQuorum && !advice.Problems.Any() && !State.HasDiverged
        && Warnings.All(warning => UnsecuredWarnings.Contains(warning.Code));

    public string QuorumSentence => advice.Summary;

    /// <summary>How full the fullest member is; null if no member has reported a limit.</summary>
    public string? DataSentence =>
        Members.Where(member => member.MaxBytes > 0).MaxBy(member => (double?)member.UsedBytes / member.MaxBytes)
            is { UsedBytes: { } used, MaxBytes: { } max } fullest
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{SizeText.Format(used)} of {SizeText.Format(max)} ({100 * used / max} %) on the fullest member, {fullest.Name}")
                + ReserveClause
            : null;

    /// <summary>The newest scheduled backup of the members that answer; null if none of them writes backups.</summary>
    public string? BackupSentence =>
        Members.Where(member => member.Backup is not null).MinBy(member => member.Backup!.AgeSeconds ?? long.MaxValue) switch
        {
            null => null,
            { Name: var name, Backup: { AgeSeconds: { } age } newest } =>
                $"{AgeText.Format(age)} ago, on {name}: {Path.Join(newest.Directory, newest.File)}",
            _ => "none yet",
        };

    /// <summary>The newest saved changes of the members that answer; null if none of them has <c>backup.changes</c>.</summary>
    public string? ChangesSentence
    {
        get
        {
            var savers = Members.Where(member => member.Backup?.Changes is not null).ToArray();
            if (savers.MinBy(member => member.Backup!.Changes!.AgeSeconds ?? long.MaxValue) is not { } newest)
            {
                return null;
            }

            var age = newest.Backup!.Changes!.AgeSeconds;
            var saved = age is null ? "none saved yet" : $"saved {AgeText.Format(age.Value)} ago by {newest.Name}";
            if (savers.Max(member => member.Backup!.Changes!.ReachSeconds) is not { } reach)
            {
                return saved;
            }

            // Several nodes may cover each other's gaps, but only a restore can tell.
            var unbroken = savers.Max(member => member.Backup!.Changes!.UnbrokenSeconds);
            var gaps = reach - unbroken > 10 ? $", perhaps with gaps before the last {AgeText.Format(unbroken!.Value)}" : "";
            return $"{saved}; a restore can go back {AgeText.Format(reach)}{gaps}";
        }
    }

    public CopyStatus? Copy => CopyStatus.Of(Members);

    /// <summary>Whether <see cref="Advice"/> deals with members or groups that do not serve.</summary>
    public bool HasProblems => advice.Problems.Any();

    /// <summary>What the operator should do and should not do, with the most urgent advice first.</summary>
    public IEnumerable<string> Advice
    {
        get
        {
            if (basis is { Members.Count: 0, NotReadyReason: { } obstacle })
            {
                yield return $"{basis.Node} waits: {obstacle}";
                yield break;
            }

            // A node that knows no committed configuration yet reports the first version.
            if (basis.CommandVersion is > CommandVersions.First and < CommandVersions.Floor && !CanUpgrade && tooOld is [])
            {
                yield return $"nodes of this release serve only at command version {CommandVersions.Floor}: take a backup, and run "
                    + "keva cluster upgrade at a node of 1.3.0; if a member is dead, restart all nodes with this release instead";
            }

            if (State.HasDiverged)
            {
                yield return $"{string.Join(", ", State.Groups.Skip(1).SelectMany(group => group.Members))}: "
                    + "stop, keep the directory so that the fault can be analysed, and start again with an empty one";
            }

            if (Warnings.Any(warning => warning.Code is "store_full" or "store_almost_full" or "quota_almost_full" or "shared_limit"))
            {
                yield return "a limit is reached or close (see the warnings): keva top shows who uses it up";
            }

            foreach (var member in tooOld)
            {
                yield return $"{member.Name} runs {member.Release}, which is too old to read this cluster's log: "
                    + "start it with the release that the other nodes run";
            }

            foreach (var toDo in advice.Steps)
            {
                yield return toDo;
            }

            if (CanUpgrade)
            {
                yield return "once you need no way back to the previous release, run keva cluster upgrade";
            }

            if (TlsRolloutAdvice.Advise([.. Members.Select(member => (member.Name, member.Tls))]) is { } next)
            {
                yield return next;
            }
        }
    }

    private bool CanUpgrade => basis.CommandVersion < CommandVersions.Latest && !advice.Problems.Any()
        && Members.All(member => member.Version == Members[0].Version);

    public StatusOutput ToOutput() => new(
        Cluster: Seen.Cluster,
        ClusterId: Seen.ClusterId,
        SeenBy: Seen.Node,
        Healthy: IsHealthy,
        Leader: Leader,
        Term: Term,
        CommitIndex: CommitIndex,
        Quorum: new QuorumOutput(Health.Voters, Health.Serving, Health.Quorum, FailureTolerance, HasQuorum, QuorumSentence),
        State: new StateOutput(
            State.HasDiverged, State.Index, State.Groups.Select(group => new StateHashOutput(group.Hash, group.Members)), State.Sentence),
        Members: Members,
        Spaces: Spaces.Spaces,
        Advice: Advice,
        MayStop: MayStop,
        Warnings: Warnings,
        Spread: Spread is null ? null : SpreadOutput.Of(Spread),
        Copy: Copy);

    // The other nodes refuse a node that cannot read the log. Such a node looks like one behind a broken network.
    private bool IsTooOld(MemberStatusLine member)
    {
        var isCutOff = Leader is null || Health.Members.Any(one => one.Name == member.Name && one.Standing == MemberStanding.Silent);
        var isOld = Version.TryParse(member.Release, out var release) && release < FloorRelease;
        return member.Answers && isCutOff && isOld;
    }

    private MemberStatusLine LineOf(ClusterMemberModel member, MemberAnswer? answer)
    {
        var view = answer?.View;
        var own = view?.Find(member.Name);
        var applied = view?.AppliedIndex ?? member.AppliedIndex;
        return new MemberStatusLine(
            member.Name,
            member.Role,
            member.Status,
            member.KevaAddress,
            member.HttpAddress,
            view is not null,
            answer?.Problem,
            view?.Leader,
            view?.Term,
            applied,
            applied is { } index ? Math.Max(0, CommitIndex - index) : null,
            own?.StateHash ?? member.StateHash,
            view?.Ready,
            view?.NotReadyReason,
            own?.Version ?? member.Version,
            own?.Tls ?? member.Tls,
            HealthModels.NameOf(Health.Members.First(known => known.Name == member.Name).Standing),
            own?.UsedBytes ?? member.UsedBytes,
            own?.MaxBytes ?? member.MaxBytes)
        {
            Quarantine = own?.Quarantine ?? member.Quarantine,
            Backup = answer?.Backup,
        };
    }
}
