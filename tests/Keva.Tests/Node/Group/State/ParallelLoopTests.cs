using Keva.Node.Group.State;

namespace Keva.Tests.Node.Group.State;

/// <summary>The loop that loads a checkpoint on several threads.</summary>
public sealed class ParallelLoopTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(100_000)]
    public void Each_step_runs_once(int count)
    {
        var runs = new int[count];

        ParallelLoop.Run(count, number => Interlocked.Increment(ref runs[number]), helpers: 3, StartThread);

        Assert.Equal(Enumerable.Repeat(1, count), runs);
    }

    [Fact]
    public void The_loop_runs_all_steps_itself_if_its_helper_threads_start_late()
    {
        var (steps, late) = (new List<int>(), new List<Action>());

        ParallelLoop.Run(3, steps.Add, helpers: 2, late.Add);

        Assert.Equal([0, 1, 2], steps);
        Assert.Equal(2, late.Count);
        late.ForEach(helper => helper());
        Assert.Equal([0, 1, 2], steps);
    }

    [Fact]
    public void The_loop_waits_for_a_step_that_a_helper_has_begun()
    {
        var (caller, finished) = (Thread.CurrentThread, 0);
        var (hasHelperBegun, hasCallerFinished) = (false, false);

        ParallelLoop.Run(2, _ => Step(), helpers: 1, StartThread);

        Assert.Equal(2, Volatile.Read(ref finished));

        void Step()
        {
            if (Thread.CurrentThread == caller)
            {
                SpinWait.SpinUntil(() => Volatile.Read(ref hasHelperBegun), Deadline);
                Volatile.Write(ref hasCallerFinished, true);
            }
            else
            {
                Volatile.Write(ref hasHelperBegun, true);
                SpinWait.SpinUntil(
                    () => Volatile.Read(ref hasCallerFinished) && caller.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Deadline);
            }

            Interlocked.Increment(ref finished);
        }
    }

    private static void StartThread(Action helper) => new Thread(() => helper()) { IsBackground = true }.Start();
}
