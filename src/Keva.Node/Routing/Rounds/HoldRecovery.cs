using Keva.Raft;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Rounds;

/// <summary>
/// Ends the holds that no coordinator resolves, in the groups that this node leads. A timeout never frees a key by itself, because the
/// round may be decided. It only asks group 0 to abort the round.
/// </summary>
internal sealed class HoldRecovery(IRoundPorts ports)
{
    private static readonly TimeSpan Timeout = Participants.MaxTimeout + TimeSpan.FromMilliseconds(500);

    private Dictionary<(string Group, long Revision), (TimeSpan At, Term Term)> firstSeen = [];

    /// <param name="term">The term of group 0. A new term has a new coordinator.</param>
    public void Tick(IEnumerable<(string Group, Hold Hold)> holds, Term term)
    {
        var earlier = firstSeen;
        firstSeen = [];
        foreach (var (group, hold) in holds)
        {
            var isKnown = earlier.TryGetValue((group, hold.Revision), out var seen);
            firstSeen[(group, hold.Revision)] = isKnown ? seen : (ports.Now, term);
            if (isKnown && ports.Main.Counter.Open > hold.Round)
            {
                Resolve(group);
            }
            else if (isKnown && (seen.Term != term || ports.Now - seen.At >= Timeout))
            {
                ports.Write(RaftGroup.MainName, new RoundCommand.Abort(hold.Round), _ => Resolve(group));
            }
        }
    }

    private void Resolve(string group) => ports.Write(group, ports.Main.ResolutionFor(group));
}
