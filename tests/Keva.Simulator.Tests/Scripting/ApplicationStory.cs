using Keva.Simulator.Applications;
using Keva.Simulator.Workers;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>
/// A <see cref="Story"/> in which applications use the real client against three nodes. The script runs in a worker process, so it must
/// capture no variable of the test.
/// </summary>
internal static class ApplicationStory
{
    // The tests run one at a time. The worker ends with its input, and so with this process.
    private static readonly WorkerProcess Worker = new();

    public static void Run(Action<ApplicationWorld> script) =>
        Story.AssertAllPass(Story.Seeds.Select(seed => Worker.Run(new WorkerJob(seed) { Script = MethodAddress.Of(script) })));

    public static void CrashAllWhile(this ApplicationWorld world, Action meanwhile)
    {
        world.Operator.WhileDown(world.Cluster.Machines, meanwhile);
        world.Operator.WaitUntilReady();
    }

    /// <summary>Returns how many simulated seconds the action has taken.</summary>
    public static double Time(this ApplicationWorld world, Action action)
    {
        var began = world.Now;
        action();
        return (world.Now - began).TotalSeconds;
    }
}
