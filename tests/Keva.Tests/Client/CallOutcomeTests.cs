using System.Net;
using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Tests.Client;

/// <summary>An error tells truly whether a write may have happened, and names the real refusal.</summary>
public sealed class CallOutcomeTests : IDisposable
{
    private readonly FakeNetwork network = new() { Clusters = { ["given"] = "ours" }, Members = ["given"] };

    public void Dispose() => network.Dispose();

    [Theory]
    [InlineData(401, "unauthenticated")]
    [InlineData(403, "forbidden")]
    [InlineData(409, "no_session")]
    [InlineData(503, "no_leader")]
    [InlineData(507, "store_full")]
    public Task A_refusal_never_hides_that_an_earlier_attempt_may_have_written(int status, string code) => Task.Run(async () =>
    {
        Func<CancellationToken, Task<HttpResponseMessage>>[] losses =
        [
            FakeNetwork.HangAsync,
            _ => throw new HttpRequestException(HttpRequestError.ResponseEnded),
            _ => Task.FromResult(new HttpResponseMessage(HttpStatusCode.ServiceUnavailable)),
            _ => Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.GatewayTimeout, "outcome_unknown")),
        ];
        await using var keva = network.CreateClient();
        foreach (var lose in losses)
        {
            var count = 0;
            network.Answer = (_, end) => ++count == 1 ? lose(end) : Task.FromResult(FakeNodeHandler.Refusal((HttpStatusCode)status, code));

            var failure = await FailureOfAsync(keva.SetAsync("a", "1"));

            Assert.Equal(lose == losses[^1] ? "outcome_unknown" : KevaException.NoAnswer, failure.Code);
            Assert.Contains(code, failure.Message, StringComparison.Ordinal);
        }
    });

    [Theory]
    [InlineData(503, "no_leader")]
    [InlineData(429, "busy")]
    [InlineData(0, KevaException.NoAnswer)]
    public Task If_every_attempt_is_refused_the_error_names_that_refusal(int status, string code) => Task.Run(async () =>
    {
        await using var keva = network.CreateClient();
        for (var delay = 1; delay < 3000; delay += 97)
        {
            network.Answer = async (_, cancellation) =>
            {
                await await Task.WhenAny(Task.Delay(TimeSpan.FromMilliseconds(delay), network.Time), FakeNetwork.HangAsync(cancellation));
                return status > 0
                    ? FakeNodeHandler.Refusal((HttpStatusCode)status, code)
                    : throw new HttpRequestException(
                        HttpRequestError.SecureConnectionError, "", new UntrustedCertificateException("refused"));
            };

            KevaException[] failures = [await FailureOfAsync(keva.SetAsync("a", "1")), await FailureOfAsync(keva.GetAsync("a"))];

            Assert.All(failures, failure => Assert.Equal((code, false), (failure.Code, failure.MayHaveTakenEffect)));
            Assert.All(failures, failure => Assert.Contains("refused", failure.Message, StringComparison.Ordinal));
        }
    });

    [Fact]
    public Task A_write_that_has_spent_its_time_behind_refused_writes_gets_their_refusal() => Task.Run(async () =>
    {
        network.Answer = (_, _) => Task.FromResult(FakeNodeHandler.Refusal(HttpStatusCode.TooManyRequests, "busy"));
        await using var keva = network.CreateClient(seconds: 0.3);

        foreach (var write in Enumerable.Range(0, 20).Select(number => keva.SetAsync($"{number}", "1")).ToArray())
        {
            Assert.Equal("busy", (await FailureOfAsync(write)).Code);
        }
    });

    private Task<KevaException> FailureOfAsync<T>(Task<T> call) => Assert.ThrowsAsync<KevaException>(() => network.WithinAsync(15, call));
}
