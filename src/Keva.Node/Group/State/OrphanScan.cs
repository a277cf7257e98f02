using Keva.Store;
using Keva.Store.Rounds;

namespace Keva.Node.Group.State;

/// <summary>Asks a store for sessions that have keys there, and may have ended. The answer is <see cref="OrphansFound"/>.</summary>
/// <param name="Main">This node's state of group 0, which may be old.</param>
internal sealed record FindOrphans(RoundState Main);

internal sealed record OrphansFound(IReadOnlyList<UInt128> Sessions);

/// <summary>Looks for keys that have outlived their session. Each call examines only some sessions, so the store keeps serving.</summary>
internal sealed class OrphanScan
{
    private const int SessionsPerCall = 16_384;
    private const int MaxFound = 1024;

    private int position;

    public OrphansFound Next(StateMachine state, RoundState main)
    {
        var found = new List<UInt128>();
        position = position < state.SessionsWithKeys.Count ? position : 0;
        foreach (var session in state.SessionsWithKeys.Skip(position).Take(SessionsPerCall).TakeWhile(_ => found.Count < MaxFound))
        {
            position++;
            if (!Leases.IsLease(session) && !main.SessionGroups.ContainsKey(session) && !state.TryGet(SystemKeys.Session(session), out _))
            {
                found.Add(session);
            }
        }

        return new OrphansFound(found);
    }
}
