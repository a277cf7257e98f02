using Keva.Client;
using Keva.Client.Queues;

namespace Keva.Tests.Queues;

public sealed class JobPickerTests
{
    private readonly ManualTime time = new();
    private readonly JobPicker picker;
    private int listed;

    public JobPickerTests() => picker = new JobPicker(new TakenJobs(time), time, new Random(1));

    [Fact]
    public void Lists_grow_while_a_worker_uses_them_up_and_shrink_when_its_jobs_are_slow()
    {
        Assert.Equal([32, 64, 128, 256, 512], RunLists(backlog: 1000, jobTime: TimeSpan.Zero));
        Assert.Equal([512, 256, 128, 64, 32], RunLists(backlog: 1000, jobTime: TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void Lists_stay_short_without_a_backlog() => Assert.Equal(32, RunLists(backlog: 3, jobTime: TimeSpan.Zero).Max());

    /// <summary>Returns the length that the picker wants after each of five lists.</summary>
    private List<int> RunLists(int backlog, TimeSpan jobTime)
    {
        var lengths = new List<int>();
        while (lengths.Count < 5)
        {
            var ids = Enumerable.Range(0, Math.Min(backlog, picker.Wanted)).Select(_ => $"{++listed}");
            picker.Refill([.. ids.Select(id => new ListedJob(new KevaKey(id, 1), id))]);
            while (picker.Take(_ => true) is { } job)
            {
                time.Advance(jobTime);
                picker.OnEnded(job, default);
            }

            lengths.Add(picker.Wanted);
        }

        return lengths;
    }
}
