using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Store.Commands;
using Keva.Tests.Node.Dispatch;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Group.Requests;

public sealed class KeyValueServiceTests
{
    [Fact]
    public void A_stalled_node_fails_reads_as_NotReady_and_writes_as_OutcomeUnknown()
    {
        using var actors = new NodeActors();
        var views = new ClusterViewHolder(Views.Leading("host1"), GroupStatusSource.Instance);
        var service = new KeyValueService(actors.Spawn((_, _) => { }), views, TimeSpan.FromMilliseconds(1), TimeProvider.System)
        {
            FindSuccessor = null,
        };

        Assert.Equal(KevaError.NotReady, NodeActors.Wait(service.GetAsync("a"u8.ToArray())).Error?.Error);
        Assert.Equal(KevaError.NotReady, NodeActors.Wait(service.ListAsync(new KeyRange())).Error?.Error);
        Assert.Equal(KevaError.OutcomeUnknown, NodeActors.Wait(service.SetAsync("a"u8.ToArray(), default)).Error?.Error);
        Assert.Equal(KevaError.OutcomeUnknown, NodeActors.Wait(service.DeleteAsync("a"u8.ToArray())).Error?.Error);

        // A read-only transaction does not count as a write.
        Assert.Equal(
            KevaError.NotReady, NodeActors.Wait(service.TransactAsync(Transaction.Of(TransactionStep.Get("a"u8.ToArray())))).Error?.Error);
        Assert.Equal(
            KevaError.OutcomeUnknown,
            NodeActors.Wait(service.TransactAsync(Transaction.Of(TransactionStep.Delete("a"u8.ToArray())))).Error?.Error);
    }
}
