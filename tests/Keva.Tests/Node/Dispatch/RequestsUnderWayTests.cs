using Keva.Node.Dispatch;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Server;
using Keva.Node.Memory.Usage;
using Keva.Node.Services.Usage;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Keva.Tests.Node.Dispatch;

public sealed class RequestsUnderWayTests
{
    [Fact]
    public void The_load_counts_as_low_again_after_a_burst_of_requests_ends()
    {
        var requests = new RequestsUnderWay(TimeProvider.System);
        requests.Begin();
        Assert.True(requests.IsLowLoad);

        for (var i = 0; i < 10; i++)
        {
            requests.Begin();
        }

        Assert.False(requests.IsLowLoad);
        for (var i = 0; i < 10; i++)
        {
            requests.End();
        }

        Assert.True(SpinWait.SpinUntil(() => requests.IsLowLoad, TimeSpan.FromSeconds(30)), "they are few again");
    }

    [Fact]
    public void Streaming_responses_do_not_count_as_requests_in_flight()
    {
        var requests = new RequestsUnderWay(TimeProvider.System);
        var usage = new NodeUsage(TimeProvider.System);
        var quota = usage.Callers.Share(Resource.RequestBytes, 1000, reserve: 0);
        var exchanges = Enumerable.Range(0, 10).Select(_ => new HttpExchange(usage, quota, new BodySender(1000), requests))
            .ToArray();
        foreach (var exchange in exchanges)
        {
            exchange.Begin(FeaturesOfARequest());
            exchange.StartStream("text/plain");
        }

        Assert.True(SpinWait.SpinUntil(() => requests.IsLowLoad, TimeSpan.FromSeconds(30)), "they are few");
        foreach (var exchange in exchanges)
        {
            exchange.End();
            exchange.Begin(FeaturesOfARequest());
        }

        Assert.False(requests.IsLowLoad);
    }

    private static FeatureCollection FeaturesOfARequest()
    {
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature { Method = "GET", RawTarget = "/" });
        features.Set<IHttpResponseFeature>(new HttpResponseFeature());
        features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(Stream.Null));
        return features;
    }
}
