using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Replicas;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>
/// Decides how to repair a cluster after a loss. The plan depends only on what is left now, so a repair that was interrupted continues with
/// a new plan. Group 0 serves first. Then all survivors join. Only then are lost groups replaced, because a survivor that joins later
/// cannot give its replica to a replaced group. <c>keva cluster repair</c> and the unattended recovery both follow these plans.
/// </summary>
internal sealed class RepairPlanner
{
    private readonly IReadOnlyList<SurvivingNode> nodes;

    // The nodes in quarantine whose cluster has other survivors. Their logs cannot be compared with those of the others.
    private readonly IReadOnlyList<SurvivingNode> leftOut;

    // The node whose group 0 the cluster continues: the leader, or else the node with the newest log. Null if no node has a log.
    private readonly SurvivingNode? basis;
    private readonly Layout? latest;
    private readonly Layout homes;

    public RepairPlanner(IEnumerable<SurvivingNode> survivors)
    {
        SurvivingNode[] all = [.. survivors.OrderBy(node => node.Name, StringComparer.Ordinal)];
        var intact = all.Where(node => node is { IsInQuarantine: false, Main: not null }).Select(node => node.ClusterId).ToArray();
        leftOut = [.. all.Where(node => node.IsInQuarantine && intact.Contains(node.ClusterId, StringComparer.Ordinal))];
        nodes = [.. all.Except(leftOut)];

        // A recovered node ranks above the nodes of its former cluster. Older releases recorded no former id, but their recoveries raised
        // the revisions by at least a step.
        basis = nodes.Where(node => node.Main is not null).MaxBy(node => (
            !nodes.Any(other => other.IsRecoveredFrom(node.ClusterId)),
            nodes.Where(other => other.ClusterId == node.ClusterId).Max(other => other.Main?.Revision) / RestoredRevision.MinStep,
            node.Main!.Leader == node.Name,
            node.Main.Last.Term,
            node.Main.Last.Index));
        var own = LayoutOf(basis?.Main);
        var ofReplicas = Spaces.SelectMany(CopiesOf).Select(copy => LayoutOf(copy.Replica));
        latest = own is null ? null : ofReplicas.Prepend(own).MaxBy(layout => layout?.Number);
        homes = latest ?? Layout.FromSpaces(Spaces.Select(space => space.Name));
    }

    /// <summary>The node that leads the cluster; null if group 0 does not serve.</summary>
    public SurvivingNode? Leader => basis is not null && basis.Main!.Leader == basis.Name ? basis : null;

    /// <summary>Whether only nodes were found that have yet to join their cluster. Such nodes do not know its members.</summary>
    public bool LacksMembers => basis is null && nodes.Any(node => node.ClusterId is not null);

    private IEnumerable<StoredGroupModel> Spaces => basis?.Replicas.Groups.Skip(1) ?? [];

    private IEnumerable<SurvivingNode> ClusterNodes => nodes.Where(node => node.ClusterId == basis!.ClusterId);

    /// <summary>The name of the Raft group that has the key.</summary>
    public string OwnerOf(ReadOnlySpan<byte> key) => homes.OwnerOf(key);

    /// <exception cref="ClusterRecoveryException">The nodes do not belong together, or nothing is left.</exception>
    public RepairPlan Plan(params IReadOnlyList<BackupInventory> backups)
    {
        var plan = PlanWithoutLeftOut(new SourceChoice(backups));

        // No other step may come first: a recovery would end the quarantine, and the next run would use the node's replicas.
        return leftOut.Count == 0 ? plan : plan with { Steps = [.. leftOut.Select(node => new RepairStep.LeaveOut(node))] };
    }

    private RepairPlan PlanWithoutLeftOut(SourceChoice choice)
    {
        if (LacksMembers)
        {
            return new RepairPlan([], [], [new RepairStep.Wait("the nodes have joined their cluster, or name a member with --address")]);
        }

        if (basis is null)
        {
            return choice.HasBackups
                ? PlanNewCluster(choice)
                : throw new ClusterRecoveryException(
                    "no node with data was found. Name a running node with --address, a stopped one with --working-directory, "
                    + "or a backup with --backup");
        }

        RequireOneCluster();
        var hasMajority = Leader is not null || HasMajority(basis.Main!, ClusterNodes);
        var main = SourceFrom(RaftGroup.MainName, hasMajority, new Copy(basis, basis.Main!));
        if (!hasMajority && !IsLeaderNamed && choice.ForMain(basis) is { } newest)
        {
            if (!CanKeepSpacesWith(newest))
            {
                return PlanNewCluster(choice);
            }

            main = newest.SourceOf(RaftGroup.MainName);
        }

        var sources = Spaces.Select(space => SourceOf(space, choice)).ToArray();
        var steps = hasMajority ? StepsToRejoin() : StepsToRecover(main.Backup);
        return new RepairPlan([main, .. sources], [.. Losses(sources)], steps.Count > 0 ? steps : StepsToReplace(sources))
        {
            ForeignBackup = choice.FindForeignTo(basis)?.Description,
        };
    }

    /// <summary>
    /// Whether group 0 can take its keys from the backup, while each space and part gets a source of its own. If keys have moved since the
    /// survivors stopped, their replicas have other keys than the same groups in the backup.
    /// </summary>
    private bool CanKeepSpacesWith(BackupInventory backup)
    {
        var own = LayoutOf(basis!.Main);
        var isSettled = own is null || (own.IsSettled && own.Number == latest!.Number);
        var hasWholeSpaces = Spaces.Any() && Spaces.All(space => space.Refill is null);
        var isComparable = !backup.IsForeignTo(basis) && backup.Description.Main is not null;
        return isSettled && hasWholeSpaces && isComparable && backup.HasLayout(Spaces, own);
    }

    private bool IsLeaderNamed => ClusterNodes.Any(node => node.Main?.Leader is not null);

    private static Layout? LayoutOf(ReplicaModel? replica) => LayoutCodec.DecodeRecord(replica?.Layout)?.Layout;

    private static bool HasMajority(ReplicaModel replica, IEnumerable<SurvivingNode> present)
    {
        var voting = present.Where(node => !node.IsInQuarantine).Select(node => node.Id).ToHashSet(StringComparer.Ordinal);
        return replica.Voters.Count > 0 && replica.Voters.All(set => set.Count(voting.Contains) > set.Count / 2);
    }

    private static GroupSource SourceFrom(string group, bool hasMajority, Copy best) =>
        new(group, hasMajority ? SourceKind.Majority : SourceKind.Replica, best.Node.Name, best.Replica.Keys, best.Replica.NewestAt);

    private bool IsMember(SurvivingNode node) =>
        node.ClusterId == basis!.ClusterId && basis.Replicas.Members.Any(member => member.Id == node.Id && !member.Joining);

    private bool IsKnownToMembers(Layout layout) => Spaces.SelectMany(CopiesOf).Where(copy => IsMember(copy.Node))
        .Select(copy => copy.Replica).Append(basis!.Main).Any(replica => LayoutOf(replica)?.Number == layout.Number);

    private void RequireOneCluster()
    {
        if (nodes.GroupBy(node => node.Id, StringComparer.Ordinal).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw new ClusterRecoveryException(
                $"the data of '{twice.First().Name}' was found twice. Name only its newest directory, and none if the node runs: "
                + "a copy must never run beside the original");
        }

        // A recovered cluster has a new id, but its nodes keep theirs.
        var foreignNodes = nodes.Where(node => node.ClusterId != basis!.ClusterId && node.Main is not null
            && !node.KnownIds.Intersect(basis.KnownIds, StringComparer.Ordinal).Any());
        if (foreignNodes.FirstOrDefault() is { } foreignNode)
        {
            throw new ClusterRecoveryException(
                $"'{foreignNode.Name}' belongs to the cluster {foreignNode.ClusterId}, which has no node in common with the cluster "
                + $"{basis!.ClusterId} of '{basis.Name}'. Leave out the node that does not belong here. If it has keys that the "
                + "cluster needs, stop it, and run: keva backup FILE --working-directory DIRECTORY. Then run: keva restore FILE --missing");
        }
    }

    /// <summary>The replicas of a space or a part, the most up-to-date one first.</summary>
    private IEnumerable<Copy> CopiesOf(StoredGroupModel space) =>
        from node in nodes
        from stored in node.Replicas.Groups
        where stored.Group == space.Group && stored.Replica is not null
        orderby stored.Replica!.Last.Term descending, stored.Replica!.Last.Index descending
        select new Copy(node, stored.Replica!);

    private GroupSource SourceOf(StoredGroupModel space, SourceChoice choice)
    {
        var best = CopiesOf(space).FirstOrDefault();
        if (space.Refill == StoredGroupModel.IsRebuilt)
        {
            return best is null ? new GroupSource(space.Name, SourceKind.Replica) : SourceFrom(space.Name, hasMajority: false, best);
        }

        // A voter that has deleted its replica does not vote for an older one. A node that has yet to join does not show its replicas.
        var holders = CopiesOf(space).Select(copy => copy.Node).Union(nodes.Where(node => node.Main is null));
        if (best is not null && HasMajority(best.Replica, best.Replica.Leader is null ? holders : nodes))
        {
            return SourceFrom(space.Name, hasMajority: true, best);
        }

        var isComplete = best is not null && !(LayoutOf(best.Replica) is { } own && latest?.HasBroughtKeys(space.Name, own) == true);

        // A backup no longer lists a group whose keys have all moved away.
        var isDrained = !homes.Groups.Contains(space.Name, StringComparer.Ordinal);
        var replica = isComplete ? SourceState.Of(best!.Node.Name, space.Group, best.Replica) : null;
        if (choice.ForGroup(basis!, space.Name, replica, isDrained) is { } backup)
        {
            return backup.SourceOf(space.Name);
        }

        return isComplete ? SourceFrom(space.Name, hasMajority: false, best!) : new GroupSource(space.Name, SourceKind.None);
    }

    private IEnumerable<RepairLoss> Losses(GroupSource[] sources)
    {
        if (LayoutOf(basis!.Main) is { } own && (own.IsInDoubt || Leader is null) && latest!.HasBroughtKeys(RaftGroup.MainName, own))
        {
            yield return new RepairLoss(LossKind.MovedKeys, "", basis.Name, basis.Main!);
        }

        foreach (var (space, source) in Spaces.Zip(sources))
        {
            var best = CopiesOf(space).FirstOrDefault();
            if (source.Backup is { } backup && best is not null && !backup.Covers(basis, space, best.Replica))
            {
                yield return new RepairLoss(LossKind.NewerReplica, space.Name, best.Node.Name, best.Replica);
            }

            // The group was replaced before a survivor turned up that knows of a later move.
            if (source.Kind == SourceKind.Majority && LayoutOf(best!.Replica) is { IsInDoubt: true } replaced
                && latest?.HasBroughtKeys(space.Name, replaced) == true && !IsKnownToMembers(latest))
            {
                yield return new RepairLoss(LossKind.MovedKeys, space.Name, best.Node.Name, best.Replica);
            }
        }

        foreach (var node in nodes.Where(node => node.Main is not null && (Leader is null || !IsMember(node))))
        {
            if (node.ClusterId != basis.ClusterId && (basis.Replicas.RecoveredFrom is not { } origin || node.Main!.Last.IsAfter(origin)))
            {
                yield return new RepairLoss(LossKind.NewerReplica, "", node.Name, node.Main!);
            }

            foreach (var stored in node.Replicas.Groups.Skip(1).Where(one => one.Replica is not null))
            {
                if (Spaces.All(space => space.Group != stored.Group))
                {
                    yield return new RepairLoss(LossKind.ForgottenGroup, stored.Name, node.Name, stored.Replica!);
                }
                else if (node.ClusterId != basis.ClusterId && LayoutOf(node.Main)?.HasBroughtKeys(stored.Name, homes) == true)
                {
                    yield return new RepairLoss(LossKind.ForgottenMove, stored.Name, node.Name, stored.Replica!);
                }
            }
        }
    }

    private RepairPlan PlanNewCluster(SourceChoice choice)
    {
        var backup = choice.ForNewCluster(basis);
        var isForeign = basis is null || backup.IsForeignTo(basis);
        var newer =
            from node in nodes
            from stored in node.Replicas.Groups.Skip(isForeign ? 0 : 1)
            where stored.Replica is not null && !backup.Covers(basis ?? node, stored, stored.Replica)
            select new RepairLoss(LossKind.NewerReplica, stored.Name, node.Name, stored.Replica!);
        var all = backup.SourceOf(RaftGroup.MainName) with { Keys = backup.Keys.Values.Sum() };
        return new RepairPlan([all, .. backup.Fillers], [.. newer], [new RepairStep.RestoreCluster(backup)])
        {
            ForeignBackup = isForeign ? backup.Description : null,
        };
    }

    /// <param name="backup">The source of group 0; null if that is the best replica.</param>
    private List<RepairStep> StepsToRecover(BackupInventory? backup)
    {
        if (IsLeaderNamed)
        {
            return [new RepairStep.Wait("the leader answers this command, or the nodes notice that it is gone")];
        }

        var others = nodes.Where(node => node != basis).ToArray();
        if (basis!.IsRunning)
        {
            return
            [
                new RepairStep.RepairOnNode(basis, Seed: null),
                .. others.Where(node => node.IsRunning).Select(node => new RepairStep.RepairOnNode(node, basis)),
            ];
        }

        var stopped = others.Where(node => !node.IsRunning).ToArray();
        var lost = basis.ClusterId!;
        return
        [
            backup is null
                ? new RepairStep.Recover(basis.Stopped, lost)
                : new RepairStep.RestoreMain(basis.Stopped, lost, BackupName.Of(backup)),
            .. stopped.Select(node => new RepairStep.Adopt(node.Stopped, ClusterId: null)),
            new RepairStep.Start(basis, Seed: null),
            .. stopped.Select(node => new RepairStep.Start(node, basis)),
            .. others.Except(stopped).Select(node => new RepairStep.RepairOnNode(node, basis)),
        ];
    }

    /// <summary>The steps after which all survivors are members of a cluster that serves.</summary>
    private List<RepairStep> StepsToRejoin()
    {
        var former = nodes.Where(node => node.ClusterId is not null && node.ClusterId != basis!.ClusterId).ToArray();
        List<RepairStep> steps =
        [
            .. former.Where(node => !node.IsRunning).Select(node => new RepairStep.Adopt(node.Stopped, basis!.ClusterId)),
            .. nodes.Where(node => !node.IsRunning).OrderBy(node => !IsMember(node))
                .Select(node => new RepairStep.Start(node, IsMember(node) ? null : basis)),
            .. former.Where(node => node.IsRunning).Select(node => new RepairStep.RepairOnNode(node, basis)),
        ];
        return steps.Count == 0 && WaitReason() is { } until ? [new RepairStep.Wait(until)] : steps;
    }

    private string? WaitReason()
    {
        if (Leader is null || !HasMajority(Leader.Main!, ClusterNodes))
        {
            return "the nodes have a leader. If they elect none, look at the network between them, on keva_port";
        }

        // A member that answers only the cluster, or only this command, may have a better replica than the plan knows.
        var members = Leader.Replicas.Members.Where(member => !member.Joining).ToArray();
        var unclear = members.Where(member => member.Silent == nodes.Any(node => node.Id == member.Id)).Select(member => member.Name);

        // A new node waits while a lost member has its name.
        var joining = nodes.Where(node => IsMember(node) ? node.Main?.Leader is null : members.All(member => member.Name != node.Name));
        return unclear.Concat(joining.Select(node => node.Name)).Distinct(StringComparer.Ordinal).ToArray() is [_, ..] names
            ? $"both the leader and this command hear from {NameList.Join(names)}, or neither does"
            : null;
    }

    private List<RepairStep> StepsToReplace(GroupSource[] sources)
    {
        var steps = new List<RepairStep>();
        if (basis!.Replicas.Members.Where(member => member is { Silent: true, Joining: false }).ToArray() is [_, ..] lost)
        {
            steps.Add(new RepairStep.RemoveLost([.. lost.Select(member => member.Name)]));
        }

        var pending = new List<string>();
        foreach (var (space, source) in Spaces.Zip(sources))
        {
            switch (source.Kind)
            {
                case SourceKind.Majority when CopiesOf(space).All(copy => copy.Replica.Leader is null):
                case SourceKind.Replica when space.Refill == StoredGroupModel.IsRebuilt:
                    pending.Add(space.Name);
                    break;
                case SourceKind.Replica:
                    steps.Add(new RepairStep.Rebuild(space.Name));
                    break;
                case SourceKind.Backup:
                    steps.Add(new RepairStep.Restore(space.Name, source.Backup!, Force: CopiesOf(space).Any()));
                    break;
            }
        }

        var unrecoverable = sources.Where(source => source.Kind == SourceKind.None);
        steps.AddRange(unrecoverable.Select(source => new RepairStep.GiveUp(source.Group, HasLayout: latest is not null)));
        if (pending.Count > 0)
        {
            steps.Add(new RepairStep.Wait($"{NameList.JoinSpaces(pending)} {(pending.Count == 1 ? "has" : "have")} a leader"));
        }
        else if (steps.Count == 0 && LayoutOf(basis.Main) is { IsInDoubt: true })
        {
            steps.Add(new RepairStep.Wait("the cluster has found out where its keys are"));
        }

        return steps;
    }

    private sealed record Copy(SurvivingNode Node, ReplicaModel Replica);
}
