using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Routes.Cluster;

namespace Keva.Tests.Node.Http;

public sealed class SharedClusterModelTests
{
    private readonly ManualTime time = new();
    private readonly List<ClusterView> described = [];
    private readonly ClusterView view = Views.Leading("host1");
    private readonly SharedClusterModel models;

    public SharedClusterModelTests() => models = new SharedClusterModel(Describe, time);

    [Fact]
    public void Two_hundred_polls_in_a_second_cause_five_evaluations()
    {
        for (var poll = 0; poll < 200; poll++)
        {
            models.For(view, reservedBytes: null);
            time.Advance(TimeSpan.FromMilliseconds(5));
        }

        Assert.Equal(5, described.Count);
    }

    [Fact]
    public void A_new_view_is_described_at_once()
    {
        var stopping = view with { IsStopping = true };

        models.For(view, reservedBytes: null);
        models.For(stopping, reservedBytes: null);

        Assert.Equal([view, stopping], described);
    }

    [Fact]
    public void A_change_of_the_reserved_bytes_shows_at_once()
    {
        models.For(view, reservedBytes: null);

        Assert.Equal(7, models.For(view, reservedBytes: 7).Model.ReservedBytes);
    }

    private ClusterModel Describe(ClusterView next)
    {
        described.Add(next);
        return new ClusterModel(next.ClusterName, null, 0, 0, 0, null, null, false, null, 16, [], Members: [], Health: null!, "", []);
    }
}
