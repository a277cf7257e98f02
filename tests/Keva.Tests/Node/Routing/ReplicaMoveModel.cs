using static Keva.Tests.Node.Placement.Replicas.ReturningReplicaTests;

namespace Keva.Tests.Node.Routing;

/// <summary>A replica of <see cref="ReplicaMoveModel"/>.</summary>
/// <param name="IsHosted">Whether the replica exists on its node. Only a hosted replica answers.</param>
/// <param name="Term">The latest term that it knows.</param>
/// <param name="Vote">Whom it voted for in that term; a dash for nobody.</param>
/// <param name="Log">Two characters for each entry: its term, and the configuration that is in force from there on.</param>
/// <param name="Forgotten">The log that its node deleted when it gave the replica up, if the node remembers where that log ended.</param>
internal readonly record struct Replica(bool IsHosted, int Term, char Vote, string Log, string Forgotten = "");

/// <summary>
/// The group is on A, B and C. It moves from A to D, and then back to A's node, where the replica is called A again, or E. The leader adds
/// and removes one member at a time, and only after it has committed its whole log. Messages arrive at once or never.
/// </summary>
internal sealed record ReplicaMoveModel(
    Remembered Remembered, Replica A, Replica B, Replica C, Replica D, Replica E, string Leaders, string Committed)
{
    private const char Nobody = '-';
    private const string Ids = "ABCDE";
    private const int LastTerm = 3;
    private const int MaxLog = 12;

    public bool HasTwoLeaders { get; private init; }

    /// <summary>Whether there is a leader without an entry that was committed before.</summary>
    public bool HasLostEntries { get; private init; }

    public bool IsBroken => HasTwoLeaders || HasLostEntries;

    /// <summary>B was just elected in term 2, by A and itself.</summary>
    public static ReplicaMoveModel Begin(Remembered remembered)
    {
        var nowhere = new Replica(IsHosted: false, 0, Nobody, "");
        return new ReplicaMoveModel(
            remembered,
            new Replica(IsHosted: true, 2, 'B', "1x"),
            new Replica(IsHosted: true, 2, 'B', "1x2x"),
            new Replica(IsHosted: true, 1, Nobody, "1x"),
            nowhere,
            nowhere,
            "2B",
            "1x");
    }

    public IEnumerable<(string Step, ReplicaMoveModel State)> Next()
    {
        if (IsBroken)
        {
            yield break;
        }

        foreach (var id in Ids.Where(id => this[id].IsHosted && MembersOf(this[id].Log).Contains(id, StringComparison.Ordinal)))
        {
            foreach (var voters in MajoritiesWith(id))
            {
                yield return ($"{voters} elect {id}", Elect(id, voters));
            }

            if (Leaders.Contains($"{this[id].Term}{id}", StringComparison.Ordinal))
            {
                foreach (var other in MembersOf(this[id].Log).Where(other => other != id && this[other].Term <= this[id].Term))
                {
                    yield return ($"{id} sends to {other}", Send(id, other));
                }

                if (Committed == this[id].Log && Committed.Length < MaxLog && NextConfiguration(Committed[^1]) is { } next)
                {
                    yield return (
                        $"{id} changes the members to {MembersOf($"{next}")}",
                        With(id, this[id] with { Log = $"{Committed}{this[id].Term}{next}" }));
                }
            }
        }

        if (A.IsHosted && !MembersOf(Committed).Contains('A', StringComparison.Ordinal))
        {
            yield return (
                "A's node gives A up",
                this with { A = A with { IsHosted = false, Term = RememberedTerm, Log = "", Forgotten = RememberedEnd } });
        }
    }

    // With Remembered.Id, the term is higher than any leader's term, so the node never hosts this replica again.
    private int RememberedTerm => Remembered switch { Remembered.Nothing => 0, Remembered.Id => LastTerm + 1, _ => A.Term };

    private string RememberedEnd => Remembered == Remembered.TermVoteAndEnd && IsUpToDate(A.Log, A.Forgotten) ? A.Log : A.Forgotten;

    private Replica this[char id] => id switch { 'A' => A, 'B' => B, 'C' => C, 'D' => D, _ => E };

    private static string MembersOf(string log) =>
        log.Length == 0 ? "" : log[^1] switch { 'x' => "ABC", 'v' => "ABCD", 'z' => "BCD", _ => "BCDE" };

    private char? NextConfiguration(char current) => current switch
    {
        'x' => 'v',
        'v' => 'z',
        'z' => Remembered == Remembered.Id ? 'w' : 'v',
        _ => null,
    };

    private ReplicaMoveModel With(char id, Replica replica) => id switch
    {
        'A' => this with { A = replica },
        'B' => this with { B = replica },
        'C' => this with { C = replica },
        'D' => this with { D = replica },
        _ => this with { E = replica },
    };

    /// <summary>All majorities of the candidate's configuration that would vote for it in its next term.</summary>
    private IEnumerable<string> MajoritiesWith(char candidate)
    {
        var members = MembersOf(this[candidate].Log);
        var term = this[candidate].Term + 1;
        if (term > LastTerm)
        {
            return [];
        }

        var willing = members.Where(id => id == candidate || Grants(this[id], candidate, term)).ToArray();
        return Enumerable.Range(1, (1 << willing.Length) - 1)
            .Select(chosen => string.Concat(willing.Where((_, i) => (chosen & (1 << i)) != 0)))
            .Where(voters => voters.Contains(candidate, StringComparison.Ordinal) && voters.Length == (members.Length / 2) + 1);
    }

    private bool Grants(Replica voter, char candidate, int term) =>
        voter.IsHosted
        && (voter.Term < term || (voter.Term == term && (voter.Vote == Nobody || voter.Vote == candidate)))
        && IsUpToDate(this[candidate].Log, voter.Log)
        && IsUpToDate(this[candidate].Log, voter.Forgotten);

    private static bool IsUpToDate(string log, string other) =>
        other.Length == 0 || (log.Length > 0 && (log[^2] > other[^2] || (log[^2] == other[^2] && log.Length >= other.Length)));

    private ReplicaMoveModel Elect(char candidate, string voters)
    {
        var (term, log) = (this[candidate].Term + 1, this[candidate].Log);
        var after = voters.Aggregate(this, (group, id) => group.With(id, group[id] with { Term = term, Vote = candidate }));
        return after.With(candidate, after[candidate] with { Log = $"{log}{term}{log[^1]}" }) with
        {
            Leaders = $"{Leaders}{term}{candidate}",
            HasTwoLeaders = Leaders.Contains($"{term}", StringComparison.Ordinal),
            HasLostEntries = !log.StartsWith(Committed, StringComparison.Ordinal),
        };
    }

    private ReplicaMoveModel Send(char leader, char other)
    {
        var (from, to) = (this[leader], this[other]);
        var vote = to.Term == from.Term ? to.Vote : Nobody;

        // The leader's first message creates a new replica. The second message gives the replica its log.
        var log = !to.IsHosted ? "" : IsUpToDate(from.Log, to.Forgotten) ? from.Log : to.Log;
        var after = With(other, new Replica(IsHosted: true, from.Term, vote, log, to.Forgotten));
        var members = MembersOf(from.Log);
        var isCommitted = from.Log.Length > Committed.Length && members.Count(id => after[id].Log == from.Log) > members.Length / 2;
        return isCommitted ? after with { Committed = from.Log } : after;
    }
}
