using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership.Joining;
using Keva.Simulator.Actors;

namespace Keva.Tests.Node.Membership.Joining;

/// <summary>A leader relies on a node's election timeout, even after the node has restarted with a shorter one.</summary>
public sealed class ConsensusStartTests
{
    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly List<string> events = [];

    [Fact]
    public void A_longer_election_timeout_is_on_disk_before_consensus_starts()
    {
        Restart(formerSeconds: 1, seconds: 2);

        Assert.Equal(["the disk says 2 s", "consensus starts"], events);
    }

    [Fact]
    public void A_shorter_election_timeout_is_persisted_only_after_older_leases_have_expired()
    {
        Restart(formerSeconds: 2, seconds: 1);

        world.AdvanceBy(TimeSpan.FromSeconds(2));
        Assert.Equal(["consensus starts"], events);

        world.AdvanceBy(TimeSpan.FromSeconds(10));
        Assert.Equal(["consensus starts", "the disk says 1 s"], events);
    }

    [Fact]
    public void Consensus_starts_at_once_if_the_disk_has_the_same_election_timeout()
    {
        Restart(formerSeconds: 1, seconds: 1);

        world.AdvanceBy(TimeSpan.FromSeconds(10));
        Assert.Equal(["consensus starts"], events);
    }

    [Fact]
    public void Consensus_does_not_start_if_the_disk_takes_no_writes()
    {
        Restart(formerSeconds: 1, seconds: 2, problem: "the disk is full");

        Assert.Equal(["the node's identity could not be written: the disk is full"], events);
    }

    private void Restart(int formerSeconds, int seconds, string? problem = null)
    {
        var system = world.AddHost("n1").StartSystem("keva");
        var node = system.ActorOf(ScriptedActor.Props((_, _) => events.Add("consensus starts")), "node");
        ConsensusStart start = null!;
        system.ActorOf(ScriptedActor.Props((_, message) => Pass(message, start), Begin), "membership");
        world.AdvanceBy(TimeSpan.FromMilliseconds(10));

        void Begin(ScriptedActor self)
        {
            start = new ConsensusStart(TimeSpan.FromSeconds(seconds), new SlowDisk(world, events, problem), node, self.Me, self);
            start.Begin(new ClusterEntered(StandsFirst: false, "keva", TimeSpan.FromSeconds(formerSeconds)));
        }
    }

    private void Pass(object message, ConsensusStart start)
    {
        if (message is not ElectionTimeoutSaved saved)
        {
            start.OnFormerLeaseExpired();
            return;
        }

        try
        {
            start.OnSaved(saved);
        }
        catch (NodeStartException exception)
        {
            events.Add(exception.Message);
        }
    }

    private sealed class SlowDisk(DeterministicDispatcher world, List<string> events, string? problem) : IIdentityStore
    {
        public NodeIdentity Current => throw new NotSupportedException();

        public void Form(ulong cluster, string clusterName, ReadOnlyMemory<byte> firstConfiguration, Action<string?> completed) =>
            throw new NotSupportedException();

        public void SetAdmitted(bool isAdmitted, Action<string?> completed) => throw new NotSupportedException();

        public void SetImplicitFounding(ImplicitFounding? founding, Action<string?> completed) => throw new NotSupportedException();

        public void SetElectionTimeout(TimeSpan timeout, Action<string?> completed) => world.Schedule(TimeSpan.FromMilliseconds(5), () =>
        {
            if (problem is null)
            {
                events.Add($"the disk says {timeout.TotalSeconds} s");
            }

            completed(problem);
        });
    }
}
