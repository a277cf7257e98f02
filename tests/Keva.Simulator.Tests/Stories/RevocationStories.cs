using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Simulator.Tests.Scripting;
using Keva.Store;
using Keva.Store.Commands;
using static Keva.Simulator.Tests.Scripting.ScriptedNode;

namespace Keva.Simulator.Tests.Stories;

/// <summary>An operator revokes the holder of a lock.</summary>
public sealed class RevocationStories
{
    private static readonly byte[] Name = Bytes("deploy");

    [Theory]
    [InlineData("key")]
    [InlineData("space/key")]
    public void A_revoked_session_gains_no_lock_and_no_key_through_any_node(string key) => Story.Run(
        cluster =>
        {
            var node = cluster.Follower;
            if (key != "key")
            {
                node.CreateSpace("space/");
            }

            var (session, fence) = Hold(node);
            var earlier = Bind(session, key) with { IdempotencyKey = Bytes("earlier") };
            var revision = Transact(node, earlier).Revision;

            Assert.Null(node.Call("a revocation", services => services.LockDirectory.RevokeAsync(Name, fence)));

            Assert.All(cluster.Nodes, any => Assert.Equal(KevaError.NoSession, Transact(any, Bind(session, key + "2")).Error?.Error));
            Assert.Equal((null, revision), (Transact(node, earlier).Error, Transact(node, earlier).Revision));
            Assert.Null(node.Call("a release", services => services.Locks.ReleaseAsync(Name, session)).Error);
            Assert.All(cluster.Nodes, any => Assert.Equal(KevaError.NoSession, Acquire(any, Name, session).Error?.Error));
        });

    [Fact]
    public void A_revoked_session_does_not_get_the_lock_for_which_it_waits() => Story.Run(cluster =>
    {
        var (node, other) = (cluster.Follower, Bytes("other"));
        var (session, fence) = Hold(node);
        var rival = Begin(node);
        Acquire(node, other, rival);
        var answers = new List<LockOutcome>();
        cluster.Do(() => node.Process.TryUse(services => services.Locks.AcquireAsync(other, session, TimeSpan.FromHours(1)), answers.Add));
        cluster.Wait(TimeSpan.FromSeconds(1));

        Assert.Null(node.Call("a revocation", services => services.LockDirectory.RevokeAsync(Name, fence)));
        node.Call("a release", services => services.Locks.ReleaseAsync(other, rival));

        cluster.WaitUntil("the wait ends", () => answers.Count > 0);
        Assert.Equal(KevaError.NoSession, answers[0].Error?.Error);
    });

    [Fact]
    public void A_session_that_has_used_up_its_quota_can_be_revoked() => Story.Run(new(Nodes: 1), cluster =>
    {
        var node = cluster.Leader;
        var (session, fence) = Hold(node);
        foreach (var numbers in Enumerable.Range(1, StoreLimits.MostOfSession - 1).Chunk(1000))
        {
            Assert.Null(Transact(node, Bind(session, [.. numbers.Select(number => $"k/{number}")])).Error);
        }

        Assert.Null(node.Call("a revocation", services => services.LockDirectory.RevokeAsync(Name, fence)));

        Assert.NotNull(node.Call("a renewal", services => services.Sessions.RenewAsync(session)).Error);
    });

    private static UInt128 Begin(ScriptedNode node) =>
        node.Call("a session", services => services.Sessions.CreateAsync(TimeSpan.FromHours(1))).Session;

    private static (UInt128 Session, long Fence) Hold(ScriptedNode node)
    {
        var session = Begin(node);
        return (session, Acquire(node, Name, session).Fence);
    }

    private static LockOutcome Acquire(ScriptedNode node, byte[] name, UInt128 session) =>
        node.Call("a lock", services => services.Locks.AcquireAsync(name, session, TimeSpan.Zero));

    private static Transaction Bind(UInt128 session, params string[] keys) =>
        new([], [.. keys.Select(key => TransactionStep.Set(Bytes(key), default) with { Session = session })], []);

    private static WriteOutcome Transact(ScriptedNode node, Transaction transaction) =>
        node.Call("a write", services => services.Keys.TransactAsync(transaction));
}
