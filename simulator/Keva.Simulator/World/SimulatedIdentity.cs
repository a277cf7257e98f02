using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Raft;

namespace Keva.Simulator.World;

/// <summary>The identity in the working directory of a machine. It remains when a process ends.</summary>
internal sealed class SimulatedIdentity(string name, SeededRandom random)
{
    public NodeIdentity Current { get; set; } = Draw(name, random);

    /// <summary>Replaces the identity, because the directory is new.</summary>
    public void Wipe() => Current = Draw(name, random);

    /// <summary>Returns the identity store of one process. Writes take some time, and are lost if the process ends before.</summary>
    public IIdentityStore Open(Action<TimeSpan, Action> schedule, Func<string?> problem, Func<bool> isDead) =>
        new Store(this, random, schedule, problem, isDead);

    private static NodeIdentity Draw(string name, SeededRandom random) =>
        new(new NodeId((ulong)random.NextId()), name, 0, ReadOnlyMemory<byte>.Empty);

    private sealed class Store(
        SimulatedIdentity identity, SeededRandom random, Action<TimeSpan, Action> schedule, Func<string?> problem, Func<bool> isDead)
        : IIdentityStore
    {
        private readonly Queue<Action> waiting = new();
        private bool isBusy;

        public NodeIdentity Current => identity.Current;

        public void Form(ulong cluster, string clusterName, ReadOnlyMemory<byte> firstConfiguration, Action<string?> completed) =>
            Write(
                current =>
                    current with { Cluster = cluster, FirstConfiguration = firstConfiguration, IsAdmitted = !firstConfiguration.IsEmpty },
                completed);

        public void SetAdmitted(bool isAdmitted, Action<string?> completed) =>
            Write(current => current with { IsAdmitted = isAdmitted }, completed);

        public void SetElectionTimeout(TimeSpan timeout, Action<string?> completed) =>
            Write(current => current with { ElectionTimeout = timeout }, completed);

        public void SetImplicitFounding(ImplicitFounding? founding, Action<string?> completed) =>
            Write(current => current with { ImplicitFounding = founding }, completed);

        private void Write(Func<NodeIdentity, NodeIdentity> change, Action<string?> completed)
        {
            waiting.Enqueue(() => Begin(change, completed));
            WriteNext();
        }

        private void WriteNext()
        {
            if (!isBusy && waiting.TryDequeue(out var begin))
            {
                isBusy = true;
                begin();
            }
        }

        private void Begin(Func<NodeIdentity, NodeIdentity> change, Action<string?> completed) =>
            schedule(random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(20)), () =>
            {
                // If the process ends during a write, the write may be on the disk or not. The process got no result.
                if (isDead())
                {
                    return;
                }

                var reason = problem();
                if (reason is null)
                {
                    identity.Current = change(identity.Current);
                }

                schedule(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)), () =>
                {
                    completed(reason);
                    isBusy = false;
                    WriteNext();
                });
            });
    }
}
