using System.Runtime.InteropServices;
using Keva.Cli;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class StopSignalsTests
{
    [Fact]
    public void A_signal_stops_the_command_and_not_the_process()
    {
        using var signals = new StopSignals(CancellationToken.None);
        var context = new PosixSignalContext(PosixSignal.SIGINT);

        signals.OnSignal(context);

        Assert.Equal((true, true), (signals.Token.IsCancellationRequested, context.Cancel));
    }

    [Fact]
    public void A_signal_that_is_handled_after_the_command_has_ended_does_no_harm()
    {
        var signals = new StopSignals(CancellationToken.None);
        var context = new PosixSignalContext(PosixSignal.SIGINT);
        signals.Dispose();

        signals.OnSignal(context);

        Assert.True(context.Cancel);
    }
}
