using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Placement.Moves;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store.Spaces;

namespace Keva.Simulator.Faults;

/// <summary>
/// Asks any node to spread the <see cref="MovingKeys"/>, to move them into a space, or to bring them back. The operator does not wait
/// until the last move has ended.
/// </summary>
internal sealed class MoveOperator(SimulatedCluster cluster, MovePlan plan, SeededRandom random)
{
    private const int MaxParts = 4;

    // The keys of the other clients stay in group 0, where their own rules check them.
    private const string OtherKeys = "k";

    public void Start() => cluster.After(random.Between(TimeSpan.Zero, plan.MaxInterval), () =>
    {
        if (!cluster.IsHealed)
        {
            Ask();
            Start();
        }
    });

    public void Ask() => Ask(answered: null);

    /// <param name="answered">Called when the node has answered or ended, or at once if the node is down.</param>
    public void Ask(Action? answered)
    {
        if (random.Pick(cluster.Machines).Process is not { } process)
        {
            answered?.Invoke();
            return;
        }

        if (answered is not null)
        {
            cluster.WhenEnded(process, answered);
        }

        var (what, request) = Draw();
        var isInMidMove = cluster.Rules.Spaces.Table.StoredLayout is { IsSettled: false };
        cluster.Log($"{process} is asked to {what}");
        process.TryChangeLayout(request, failure =>
        {
            cluster.Log($"{process} was asked to {what}: {failure?.Message ?? "done"}");
            if (failure is null && isInMidMove)
            {
                cluster.Situations.Count(Situation.PlanChangedInMidMove);
            }

            answered?.Invoke();
        });
    }

    private (string What, Func<LayoutOperations, Task<KevaFailure?>> Request) Draw()
    {
        var prefix = random.Pick(["", MovingKeys.Apps, MovingKeys.Orders, MovingKeys.Orders, MovingKeys.Users]);
        switch (random.Below(10))
        {
            case < 3:
                return ($"unspread '{prefix}'", async layouts => (await layouts.UnspreadAsync(prefix, isDryRun: false)).Failure);
            case < 6 when prefix.EndsWith('/'):
                return ($"move '{prefix}' into a space", layouts => layouts.MoveIntoSpaceAsync(prefix, Space.DefaultReplicas));
            default:
                var spread = DrawSpread(prefix);
                return (
                    $"spread '{prefix}' onto {spread.Parts} parts, together '{spread.Together}', keep '{string.Join(' ', spread.Keep)}'",
                    async layouts => (await layouts.SpreadAsync(spread)).Failure);
        }
    }

    private SpreadRequest DrawSpread(string prefix) => new()
    {
        Prefix = prefix,
        Force = true,
        Parts = random.Between(1, MaxParts),
        Replicas = random.Chance(0.1) ? Space.ManyReplicas : null,
        Together = prefix == MovingKeys.Orders && (plan.KeepsOrdersTogether || random.Chance(0.5)) ? "/" : "",
        Keep = prefix switch
        {
            "" => plan.KeepsOrdersTogether ? [OtherKeys, MovingKeys.Orders] : [OtherKeys],
            MovingKeys.Orders when random.Chance(0.2) => [random.Pick(MovingKeys.Stems)],
            _ => [],
        },
    };
}
