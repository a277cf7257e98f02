using Keva.Simulator.Plans;
using Keva.Simulator.Runs;
using Keva.Simulator.Workload;
using Keva.Simulator.World;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>
/// Clients that work beside a <see cref="Story"/>, and record their history. Most use any node. Each node also has a reader that never
/// leaves it, and so catches a deposed leader that still serves.
/// </summary>
internal sealed class ScriptedClients(ScriptedCluster cluster)
{
    private const int Writers = 6;

    private static readonly WorkloadPlan Mix = new()
    {
        Clients = Writers,
        HasResidentReaders = true,
        Keys = 4,
        HotKeyRate = 0,
        MaximumValueBytes = 100,
        EmptyValueRate = 0,
        ReadRate = 0.3,
        DeleteRate = 0.2,
        LeaseReadRate = 0.5,
        StaleReadRate = 0,
        LeaderOnlyRate = 0,
        StickyRate = 0.8,
        MaxThinkTime = TimeSpan.FromMilliseconds(100),
        MaxWait = TimeSpan.FromMilliseconds(700),
        RetryRate = 0,
        ConditionalRate = 0,
    };

    private readonly List<SimulatedClient> clients = [];
    private bool isStopped;

    /// <summary>The longest run of failed requests of one client that <see cref="StartFailingOver"/> has started.</summary>
    public int MaxFailuresInARow { get; private set; }

    private SimulatedCluster Simulated => cluster.Simulated;

    public void Start(bool hasResidentReaders)
    {
        for (var number = 0; number < Writers; number++)
        {
            cluster.Do(Add(Mix).Start);
        }

        foreach (var machine in hasResidentReaders ? Simulated.Machines : [])
        {
            cluster.Do(Add(Mix.ForResidentReader(), machine).Start);
        }

        WaitForWrites(50);
    }

    /// <summary>Adds patient clients that keep their node until a request fails, and then take the next node that they know.</summary>
    public void StartFailingOver(Func<ScriptedNode[]> known)
    {
        for (var number = 0; number < Writers; number++)
        {
            var (client, node) = (Add(Mix with { MaxWait = TimeSpan.FromMinutes(1) }), known()[number % known().Length]);
            cluster.Do(() => Send(client, node, failures: 0));
        }

        void Send(SimulatedClient client, ScriptedNode node, int failures)
        {
            MaxFailuresInARow = Math.Max(MaxFailuresInARow, failures);
            if (isStopped)
            {
                return;
            }

            var key = Simulated.History.Key(Simulated.FeatureRandom.Below(Mix.Keys));
            if (Simulated.FeatureRandom.Chance(Mix.ReadRate))
            {
                client.Read(node.Machine, key, OnAnswer);
            }
            else
            {
                client.Write(node.Machine, key, OnAnswer);
            }

            void OnAnswer(bool isServed)
            {
                var next = isServed ? node : Simulated.FeatureRandom.Pick(known().Except([node]).ToArray());
                Simulated.After(TimeSpan.FromMilliseconds(isServed ? 25 : 10), () => Send(client, next, isServed ? 0 : failures + 1));
            }
        }
    }

    /// <summary>Waits until this many writes have begun and succeeded from now on.</summary>
    public void WaitForWrites(int count)
    {
        var (history, since) = (Simulated.History.Operations, cluster.Now.Ticks);
        var (next, done) = (history.Count, 0);
        cluster.WaitUntil($"{count} more writes succeed", () =>
        {
            for (; next < history.Count; next++)
            {
                done += history[next] is { IsWrite: true, IsOutcomeKnown: true } write && write.Invoked >= since ? 1 : 0;
            }

            return done >= count;
        });
    }

    /// <summary>
    /// Call this after all faults have ended. Every running node must serve again, and one copy of the data must explain all answers.
    /// </summary>
    /// <param name="hasAllRevisions">False if other Raft groups take revisions, too.</param>
    public void AssertConsistent(bool hasAllRevisions = true)
    {
        cluster.WaitUntilReady();
        WaitForWrites(50);
        isStopped = true;
        clients.ForEach(client => client.Stop());
        cluster.Wait(Mix.MaxWait);
        foreach (var (node, key) in cluster.Running.SelectMany(node => Simulated.History.Keys.Select(key => (node, key))))
        {
            bool? isServed = null;
            cluster.Do(() => clients[0].Read(node.Machine, key, result => isServed = result));
            cluster.WaitUntil($"{node} answers", () => isServed is not null);
            Assert.True(isServed, $"{node} does not serve {key}");
        }

        SeedRun.CheckHistories(Simulated, hasAllRevisions);
    }

    private SimulatedClient Add(WorkloadPlan plan, SimulatedMachine? home = null)
    {
        clients.Add(new SimulatedClient(clients.Count + 1, Simulated, plan, Simulated.FeatureRandom.Fork(), home));
        return clients[^1];
    }
}
