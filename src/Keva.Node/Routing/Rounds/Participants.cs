using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Rounds;

/// <summary>
/// Tells the participants how rounds have ended, and remembers which of them are silent. Rounds leave a silent group out until it answers
/// again, so a dead group delays only one round.
/// </summary>
/// <param name="patience">How long a decided write waits for its groups.</param>
internal sealed class Participants(IRoundPorts ports, TimeSpan patience)
{
    // Group 0 keeps a smaller decision until the next one replaces it. That saves an entry in each round.
    private const int MaxKeptDecisionBytes = 16 * 1024;

    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);

    private readonly SortedDictionary<string, (TimeSpan Since, TimeSpan ProbedAt)> silent = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> timeouts = new(StringComparer.Ordinal);
    private TimeSpan repeatedAt;

    public DecidedWrites Decided { get; } = new(ports, patience);

    public IReadOnlyCollection<string> Silent => silent.Keys;

    /// <summary>Null if the group answers.</summary>
    public TimeSpan? SilentFor(string group) => silent.TryGetValue(group, out var known) ? ports.Now - known.Since : null;

    /// <summary>How long a round waits for the group's vote. The time grows for a slow group, so that its requests get through.</summary>
    public TimeSpan TimeoutOf(string group) => timeouts.GetValueOrDefault(group, MinTimeout);

    public void OnVoted(string group, TimeSpan delay) => SetTimeout(group, 4 * delay);

    public void OnSilent(string group)
    {
        SetTimeout(group, 2 * TimeoutOf(group));
        silent.TryAdd(group, (ports.Now, ports.Now));
    }

    public void Resolve(string group)
    {
        var main = ports.Main;
        ports.Write(group, main.ResolutionFor(group), outcome =>
        {
            if (outcome.Error is not null)
            {
                silent.TryAdd(group, (ports.Now, ports.Now));
                return;
            }

            silent.Remove(group);
            Decided.OnResolved(group, main.Counter.Open);
            if (main.Decisions.TryGetValue(group, out var decision) && decision.Value.Length > MaxKeptDecisionBytes)
            {
                Forget(decision);
            }
        });
    }

    /// <summary>Repeats the last command for each group that is silent, or for which a decided write waits. Call this regularly.</summary>
    public void Probe()
    {
        // A node that no longer leads group 0 still owes its answers, and any node may resolve a round.
        if (ports.Now - repeatedAt >= MinTimeout)
        {
            repeatedAt = ports.Now;
            Decided.GroupsAwaitedSince(ports.Now - MinTimeout).ToList().ForEach(Resolve);
        }

        foreach (var (group, (since, probedAt)) in silent.ToArray())
        {
            if (ports.LedTerm is null || ports.Table.Named(group) is null)
            {
                silent.Remove(group);
                timeouts.Remove(group);
            }
            else if (ports.Now - probedAt >= ProbeInterval)
            {
                silent[group] = (since, ports.Now);
                Resolve(group);
            }
        }
    }

    private void SetTimeout(string group, TimeSpan wanted) =>
        timeouts[group] = TimeSpan.FromTicks(Math.Clamp(wanted.Ticks, MinTimeout.Ticks, MaxTimeout.Ticks));

    private void Forget(KeyValueRecord decision)
    {
        var isUnchanged = Condition.RevisionIs(decision.Key, decision.ModRevision);
        var deletion = new Transaction([isUnchanged], [TransactionStep.Delete(decision.Key)], []);
        ports.Write(RaftGroup.MainName, new ClientWrite(deletion, WriteRouting.Forward), static _ => { });
    }
}
