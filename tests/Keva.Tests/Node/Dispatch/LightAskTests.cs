using Akka.Actor;
using Keva.Node.Dispatch;

namespace Keva.Tests.Node.Dispatch;

public sealed class LightAskTests : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly Func<object, string> Late = question => $"no answer to {question}";

    private readonly NodeActors actors = new();
    private readonly ManualTime time = new();

    public void Dispose() => actors.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_ask_returns_the_first_reply_and_a_second_reply_is_a_dead_letter(bool inTurn)
    {
        var late = new TaskCompletionSource<object>();
        actors.System.EventStream.Subscribe(
            actors.Spawn((_, message) => late.TrySetResult(((Akka.Event.DeadLetter)message).Message)), typeof(Akka.Event.DeadLetter));
        var actor = actors.Spawn((self, question) =>
        {
            self.From.Tell(question + " yes");
            self.From.Tell(question + " no");
        });

        Assert.Equal("well? yes", NodeActors.Wait(actor.AskLightly("well?", Hour, time, inTurn, Late)));
        Assert.Equal("well? no", NodeActors.Wait(late.Task));
    }

    [Fact]
    public void An_ask_that_times_out_on_the_callers_clock_returns_the_fallback_value()
    {
        var actor = actors.Spawn((_, _) => { });
        var answer = actor.AskLightly(7, Hour, time, inTurn: false, Late);
        Assert.False(answer.IsCompleted);

        time.Advance(Hour);

        Assert.Equal("no answer to 7", NodeActors.Wait(answer));
    }

    [Fact]
    public void An_ask_throws_on_a_failure_or_a_reply_of_the_wrong_type()
    {
        var actor = actors.Spawn((self, message) =>
            self.From.Tell(message is "fail" ? new Status.Failure(new IOException("no disk")) : 7));

        Assert.Equal(
            "no disk",
            Assert.Throws<IOException>(() => NodeActors.Wait(actor.AskLightly("fail", Hour, time, inTurn: false, Late))).Message);
        Assert.Throws<ArgumentException>(() => NodeActors.Wait(actor.AskLightly("other", Hour, time, inTurn: true, Late)));
    }
}
