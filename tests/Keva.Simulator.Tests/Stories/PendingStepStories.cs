using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Keva.Simulator.Losses;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

public sealed class PendingStepStories
{
    [Fact]
    public void A_start_that_no_recovery_has_asked_for_finishes_the_pending_step() => StatefulSet.Run(3, set =>
    {
        set.First.SetWhenServed("a", "1");
        var pod = set.Pods[2];
        var former = pod.Machine.Node;
        var step = new RepairStep.SetAside(new NodeDirectory(pod.Machine.Name, pod.Machine.Name), pod.Node.View.ClusterId!);
        var directory = new SimulatedRepairDirectory(set.Cluster.Simulated, pod.Machine);
        set.Cluster.Simulated.ChecksRules = false;
        directory.WriteStep(StepFile.Encode(step));

        pod.Node.Crash();

        set.WaitUntilWhole();
        Assert.Equal(step, Assert.Single(pod.Volumes.Steps));
        Assert.Null(directory.ReadStep());
        Assert.NotEqual(former, pod.Machine.Node);
        Assert.Equal("1", pod.Node.GetWhenServed("a"));
    });
}
