using Keva.Node.Base.Text;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if a Raft group blocks the transactions that span groups.</summary>
internal sealed class BlockedRoundsRule : IWarningRule
{
    private const string Hint = "See which of its members are missing with keva cluster status, and start them.";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ConditionTimer silence = new();
    private Dictionary<(string Group, long Revision), TimeSpan> heldSince = [];

    public string Code => "transactions_blocked";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        // A replica without a leader cannot tell for whom its hold waits.
        var now = measurements.Now;
        heldSince = measurements.Replicas.Where(replica => replica.View.IsReady)
            .Select(replica => (Group: replica.Prefix, Revision: replica.Statistics.Rounds.Hold?.Revision ?? 0))
            .Where(hold => hold.Revision > 0)
            .ToDictionary(hold => hold, hold => heldSince.GetValueOrDefault(hold, now));
        if (silence.Update(measurements.SilentGroups.Count > 0, now) >= Timeout)
        {
            return new Finding($"Transactions over several Raft groups wait for {NameList.JoinSpaces(measurements.SilentGroups)}.", Hint);
        }

        var stuck = heldSince.Where(hold => now - hold.Value >= Timeout).Select(hold => hold.Key.Group).ToArray();
        return stuck.Length == 0
            ? null
            : new Finding($"A transaction holds keys of {NameList.JoinSpaces(stuck)}, and waits for the main Raft group.", Hint);
    }
}
