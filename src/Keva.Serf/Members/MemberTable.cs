using Keva.Serf.Swim;
using Keva.Serf.Wire;

namespace Keva.Serf.Members;

/// <summary>
/// The members and their status. Memberlist, the failure detector, reports which nodes do not answer any more. Intents, which are gossiped
/// announcements, report which nodes want to leave. Both are needed to distinguish a member that left from one that failed: a node that
/// disappears after an intent to leave has left, and one that disappears without it has failed.
/// </summary>
internal sealed class MemberTable(SerfContext context)
{
    private readonly SortedDictionary<string, MemberEntry> members = new(StringComparer.Ordinal);
    private readonly RecentIntents intents = new();

    public LamportClock Clock { get; } = new();

    /// <summary>Whether this node is leaving. If so, it does not refute its own intent to leave.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Called with the name of a member that was removed from the table.</summary>
    public required Action<string> Forgotten { get; init; }

    /// <summary>A counter that increases with every change of the table.</summary>
    public long Revision { get; private set; }

    public int Count => members.Count;

    public IEnumerable<MemberEntry> All => members.Values;

    public int AliveCount => members.Values.Count(member => member.Status == MemberStatus.Alive);

    /// <summary>Whether another member is alive.</summary>
    public bool HasOthersAlive => members.Values.Any(member => member.Status == MemberStatus.Alive && !IsSelf(member.Name));

    public MemberEntry? Find(string name) => members.GetValueOrDefault(name);

    public bool IsSelf(string name) => string.Equals(name, context.Options.Name, StringComparison.Ordinal);

    public void OnJoined(NodeRecord node)
    {
        if (!members.TryGetValue(node.Name, out var member))
        {
            member = new MemberEntry(node.Name);
            if (intents.Take(node.Name) is { } intent)
            {
                member.StatusTime = intent.LamportTime;
                member.Status = intent.Leaves ? MemberStatus.Leaving : MemberStatus.Alive;
            }

            members.Add(node.Name, member);
        }
        else
        {
            member.Status = MemberStatus.Alive;
        }

        member.Describe(node);
        Report(MemberEventKind.Joined, member);
    }

    public void OnLeft(NodeRecord node)
    {
        var member = Find(node.Name);
        switch (member?.Status)
        {
            case MemberStatus.Leaving:
                member.Status = MemberStatus.Left;
                member.GoneSince = context.Timers.Now;
                Report(MemberEventKind.Left, member);
                break;
            case MemberStatus.Alive:
                member.Status = MemberStatus.Failed;
                member.GoneSince = context.Timers.Now;
                Report(MemberEventKind.Failed, member);
                break;
        }
    }

    public void OnUpdated(NodeRecord node)
    {
        if (Find(node.Name) is { } member)
        {
            member.Describe(node);
            Report(MemberEventKind.Updated, member);
        }
    }

    /// <summary>Returns whether the intent is new and should be gossiped to other nodes.</summary>
    public bool OnJoinIntent(JoinIntent intent)
    {
        Clock.Witness(intent.LamportTime);
        if (Find(intent.Node) is not { } member)
        {
            return intents.Add(intent.Node, leaves: false, intent.LamportTime, context.Timers.Now);
        }

        if (intent.LamportTime <= member.StatusTime)
        {
            return false;
        }

        if (IsSelf(intent.Node) && !IsLeaving)
        {
            // The intent is about this node, but this node did not send it. It comes from another node, which remembers that this node
            // intended to leave before its restart. A push/pull (full state exchange) contains only the time of the last intent and not its
            // kind, so the old intent to leave looks like a join. Override it with a newer join.
            AnnounceJoin();
            return false;
        }

        Revision++;
        member.StatusTime = intent.LamportTime;
        if (member.Status == MemberStatus.Leaving)
        {
            // The member has restarted and joined again since its intent to leave.
            member.Status = MemberStatus.Alive;
        }

        return true;
    }

    /// <summary>Returns whether the intent is new and should be gossiped to other nodes.</summary>
    public bool OnLeaveIntent(LeaveIntent intent)
    {
        Clock.Witness(intent.LamportTime);
        if (Find(intent.Node) is not { } member)
        {
            return intents.Add(intent.Node, leaves: true, intent.LamportTime, context.Timers.Now);
        }

        if (intent.LamportTime <= member.StatusTime)
        {
            return false;
        }

        if (IsSelf(intent.Node) && !IsLeaving)
        {
            // Another node remembers an intent from before this node's restart, or an operator marked this node as left while it was
            // unreachable. Refute the intent with a newer join.
            AnnounceJoin();
            return false;
        }

        Revision++;
        member.StatusTime = intent.LamportTime;
        switch (member.Status)
        {
            case MemberStatus.Alive:
                member.Status = MemberStatus.Leaving;
                break;
            case MemberStatus.Failed:
                member.Status = MemberStatus.Left;
                Report(MemberEventKind.Left, member);
                break;
        }

        if (intent.Prune)
        {
            Prune(member);
        }

        return true;
    }

    /// <summary>Broadcasts an intent to join, which tells all members that this node is in the cluster and is not leaving.</summary>
    public void AnnounceJoin()
    {
        // Another node may have learned from a push/pull that this node had left. In that case, the other node has added one to the Lamport
        // time of the intent to leave, and stored the result (see Merge). This join needs a higher time than that, so advance the clock
        // first. If the two times were equal, the other node would see this node as leaving for ever.
        Clock.Increment();
        var intent = new JoinIntent(Clock.Time, context.Options.Name);
        Clock.Witness(intent.LamportTime);
        members[context.Options.Name].StatusTime = intent.LamportTime;
        context.Broadcasts.Intents.Add(SerfEncoder.Encode(intent));
    }

    /// <summary>Announces to all members that a node leaves: either this node, or a failed node that an operator marks as left.</summary>
    public void AnnounceLeave(string node, bool prune, Action? onSent = null)
    {
        var intent = new LeaveIntent(Clock.Time, node, prune);
        Clock.Increment();
        OnLeaveIntent(intent);
        context.Broadcasts.Intents.Add(SerfEncoder.Encode(intent), onFinished: onSent);
    }

    /// <summary>Merges another node's list of member statuses into this table.</summary>
    public void Merge(SerfState remote)
    {
        Clock.WitnessClock(remote.LamportTime);
        var left = new HashSet<string>(remote.LeftMembers ?? [], StringComparer.Ordinal);
        foreach (var (name, time) in remote.StatusLamportTimes.Where(status => status.Value < LamportClock.MaxTime))
        {
            if (left.Contains(name))
            {
                // Add one, so that the leave overrides a join with the same time. Do not add one if this node already knows that the member
                // is leaving or has left. Otherwise two nodes would raise the time again with every push/pull, for ever.
                var isKnown = Find(name) is { Status: MemberStatus.Leaving or MemberStatus.Left };
                OnLeaveIntent(new LeaveIntent(isKnown ? time : time + 1, name, Prune: false));
            }
            else
            {
                OnJoinIntent(new JoinIntent(time, name));
            }
        }
    }

    /// <summary>Forgets the members that failed or left long enough ago.</summary>
    public void Reap()
    {
        var now = context.Timers.Now;
        var options = context.Options;
        foreach (var member in members.Values.Where(IsExpired).ToList())
        {
            Forget(member);
        }

        intents.Forget(now - options.RecentIntentTimeout);

        bool IsExpired(MemberEntry member) => member.Status switch
        {
            MemberStatus.Failed => now - member.GoneSince > options.ReconnectTimeout,
            MemberStatus.Left => now - member.GoneSince > options.TombstoneTimeout && !IsSelf(member.Name),
            _ => false,
        };
    }

    /// <summary>Forgets all members except this node and those for which <paramref name="stays"/> is true.</summary>
    public void ForgetAllBut(Predicate<MemberEntry> stays)
    {
        foreach (var member in members.Values.Where(member => !IsSelf(member.Name) && !stays(member)).ToList())
        {
            Forget(member);
        }
    }

    /// <summary>
    /// Picks a random failed member to reconnect to, or returns null. The probability of a result other than null is the number of failed
    /// members divided by the number of live members.
    /// </summary>
    public MemberEntry? PickToReconnect()
    {
        var failed = members.Values.Where(member => member.Status == MemberStatus.Failed).ToList();
        var left = members.Values.Count(member => member.Status == MemberStatus.Left);
        var alive = Math.Max(1, Count - failed.Count - left);
        return failed.Count > 0 && context.Random.NextDouble() <= (double)failed.Count / alive
            ? failed[context.Random.Next(failed.Count)]
            : null;
    }

    private void Prune(MemberEntry member)
    {
        if (member.Status != MemberStatus.Leaving)
        {
            Forget(member);
            return;
        }

        // The member may still be running. Before forgetting the member, give it enough time to announce its departure.
        context.Timers.Schedule(
            context.Options.BroadcastTimeout + context.Options.LeavePropagateDelay,
            () =>
            {
                if (Find(member.Name) == member && member.Status is MemberStatus.Leaving or MemberStatus.Left)
                {
                    Forget(member);
                }
            });
    }

    private void Forget(MemberEntry member)
    {
        members.Remove(member.Name);
        Forgotten(member.Name);
        Report(MemberEventKind.Reaped, member);
    }

    private void Report(MemberEventKind kind, MemberEntry member)
    {
        Revision++;
        context.Outbox.Add(new MemberChanged(kind, member.ToMember()));
    }
}
