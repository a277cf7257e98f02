using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Services;
using Keva.Node.Services.Operations;
using Keva.Simulator.World;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>One machine of a <see cref="Story"/>. Requests go through the service layer, as those of every front do.</summary>
internal sealed class ScriptedNode(ScriptedCluster cluster, SimulatedMachine machine)
{
    public ScriptedCluster Cluster => cluster;

    public SimulatedMachine Machine => machine;

    public string Name => machine.Name;

    public SimulatedProcess Process => machine.Process ?? throw new InvalidOperationException($"{Name} does not run");

    public bool IsRunning => machine.IsRunning;

    public bool IsReady => machine.Process is { IsReady: true };

    /// <summary>What <c>/v1/cluster</c> shows.</summary>
    public ClusterView View => Process.Views.Current;

    /// <summary>What <c>keva cluster status</c> learns from this node.</summary>
    public ClusterStatus Status => Process.Views.Evaluate();

    public MemberStatus? StatusOf(ScriptedNode member) => View.FindMember(member.Machine.Node)?.Status;

    public void Start() => cluster.Start(this);

    /// <summary>Starts the node with <c>--join</c>.</summary>
    public void Join(ScriptedNode seed)
    {
        machine.MustJoin = true;
        cluster.Simulated.JoinTarget = seed.Machine;
        Start();
    }

    public void WaitUntilReady() => cluster.WaitUntil($"{Name} is ready", () => IsReady);

    public void Crash() => cluster.Crash(this);

    /// <summary>Stops the node in order, and waits until it has ended.</summary>
    public void Stop()
    {
        cluster.Do(() => cluster.Simulated.Stop(machine));
        cluster.WaitUntil($"{Name} has stopped", () => !IsRunning);
    }

    public void Pause() => cluster.Do(Process.Host.Pause);

    public void Resume() => cluster.Do(Process.Resume);

    public WriteOutcome TrySet(string key, string value) =>
        Call($"a write of {key}", services => services.Keys.SetAsync(Bytes(key), Bytes(value)));

    /// <summary>Sends one write, which must succeed. Returns its revision.</summary>
    public long Set(string key, string value)
    {
        var outcome = TrySet(key, value);
        Assert.Null(outcome.Error);
        return outcome.Revision;
    }

    /// <summary>Repeats a write until it succeeds, as a client does during an election.</summary>
    public void SetWhenServed(string key, string value) => Repeat($"{Name} writes {key}", () => TrySet(key, value).Error);

    public ReadOutcome TryGet(string key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        Call($"a read of {key}", services => services.Keys.GetAsync(Bytes(key), consistency));

    /// <summary>Sends one read, which must succeed. Returns null if there is no such key.</summary>
    public string? Get(string key, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        var outcome = TryGet(key, consistency);
        Assert.Null(outcome.Error);
        return outcome.Found ? Encoding.UTF8.GetString(outcome.Value.Span) : null;
    }

    public string? GetWhenServed(string key)
    {
        Repeat($"{Name} reads {key}", () => TryGet(key).Error);
        return Get(key);
    }

    /// <summary><c>keva cluster remove --yes</c>. Returns the refusal; null if the member was removed.</summary>
    public KevaFailure? TryRemove(ScriptedNode member) =>
        cluster.Terminal.Remove(Process, new RemoveMember(member.Name, OnlyIfFailed: false, Force: true));

    /// <summary><c>keva cluster down</c>.</summary>
    public void Down(ScriptedNode member) =>
        Assert.Null(cluster.Terminal.Remove(Process, new RemoveMember(member.Name, OnlyIfFailed: true, Force: false)));

    /// <summary><c>keva cluster leave</c>. The node stops afterwards.</summary>
    public void Leave()
    {
        Assert.Null(cluster.Terminal.Remove(Process, new RemoveMember(Name: null, OnlyIfFailed: false, Force: false)));
        Stop();
    }

    /// <summary>Sends an operator's request, which must succeed.</summary>
    public void Operate(string what, Func<OperatorServices, Task<KevaFailure?>> request) =>
        Assert.Null(cluster.Terminal.Ask(Process, what, request));

    public T Call<T>(string what, Func<NodeServices, Task<T>> request)
    {
        var answers = new List<T>();
        cluster.WaitUntil($"{Name} takes requests", () => Process.Gateway is not null);
        cluster.Do(() => Process.TryUse(request, answers.Add));
        cluster.WaitUntil($"{Name} answers {what}", () => answers.Count > 0);
        return answers[0];
    }

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public override string ToString() => Name;

    private void Repeat(string what, Func<KevaFailure?> attempt)
    {
        var deadline = cluster.Now + TimeSpan.FromMinutes(1);
        while (attempt() is { } failure)
        {
            Assert.True(cluster.Now < deadline, $"not within a minute: {what}; {failure.Message}");
            cluster.Wait(TimeSpan.FromMilliseconds(100));
        }
    }
}
