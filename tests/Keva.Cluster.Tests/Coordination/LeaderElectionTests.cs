using System.Threading.Channels;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Cluster.Tests.Coordination;

public sealed class LeaderElectionTests(ThreeSharedNodes fixture) : IClassFixture<ThreeSharedNodes>
{
    [Fact]
    public async Task A_leader_stands_again_after_a_failure_or_a_revocation_and_resigns_when_it_stops()
    {
        var terms = Channel.CreateUnbounded<Term>();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(terms).AddKevaClient(fixture.Addresses)
            .AddKevaLeader<Leader>("chair", options => (options.HolderName, options.LeaseTime) = ("ann", TimeSpan.FromSeconds(5)));
        using var host = builder.Build();
        var keva = host.Services.GetRequiredService<IKevaClient>();
        await host.StartAsync();

        var failed = await NextAsync();
        failed.Work.SetException(new InvalidOperationException("the work fails"));
        var revoked = await NextAsync();
        revoked.Work.SetResult();
        Assert.Equal(new KevaLockHolder("ann", revoked.Fence), await keva.GetLockHolderAsync("chair"));
        await fixture.Cluster.Nodes[0].Client.SendAsync(HttpMethod.Delete, $"/v1/locks/chair?fence={revoked.Fence}");
        var last = await NextAsync();
        Assert.True(revoked.Cancellation.IsCancellationRequested);
        await host.StopAsync();

        Assert.True(failed.Fence < revoked.Fence && revoked.Fence < last.Fence);
        Assert.Null(await keva.GetLockHolderAsync("chair"));

        Task<Term> NextAsync() => terms.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);
    }

    private sealed record Term(long Fence, TaskCompletionSource Work, CancellationToken Cancellation);

    private sealed class Leader(Channel<Term> terms) : IKevaLeader
    {
        public async Task LeadAsync(long fence, CancellationToken cancellationToken)
        {
            var term = new Term(fence, new TaskCompletionSource(), cancellationToken);
            await terms.Writer.WriteAsync(term, cancellationToken);
            await term.Work.Task.WaitAsync(cancellationToken);
        }
    }
}
