using Keva.Node.Configuration;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Hosting.Settings;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Tests.Node.Group.Capacity;

namespace Keva.Tests.Node.Group.Checkpoints;

/// <summary>A store with 200 MB of data decides how much log is worth a checkpoint.</summary>
public sealed class CheckpointLagTests
{
    private const int Keys = 50_000;
    private const int ValueBytes = 4000;

    [Theory]
    [InlineData(7, "store.max-bytes=auto", 81)]
    [InlineData(1, "store.max-bytes=auto", 67)]
    [InlineData(7, "journal.checkpoint-max-log-entries=199999", 67)]
    public void The_checkpoint_threshold_grows_beyond_its_default_only_for_scattered_writes(int stride, string setting, int megabytes)
    {
        var store = new FilledStore();
        for (var number = 0; number < Keys; number++)
        {
            store.Do(FilledStore.Set($"k{number:d5}", ValueBytes));
        }

        store.State.TakeDelta();
        var lag = new CheckpointLag(SettingsWith(setting).Journal, store.State.AppliedIndex);
        const int CommandBytes = 10_000;
        var commands = 0;

        for (; !lag.IsDue(store.State); commands++)
        {
            store.Do(FilledStore.Set($"k{commands * stride % Keys:d5}", ValueBytes));
            lag.OnApplied(CommandBytes);
            lag.OnChanged(store.State);
        }

        Assert.Equal(megabytes, commands * CommandBytes / 1_000_000);
    }

    [Theory]
    [InlineData(500, "store.max-bytes=auto", 128)]
    [InlineData(100, "store.max-bytes=auto", 67)]
    [InlineData(2000, "store.max-bytes=auto", 67)]
    [InlineData(500, "journal.checkpoint-max-log-entries=199999", 67)]
    public void The_log_grows_to_four_times_the_large_values_that_overwrite_each_other(int keys, string setting, int megabytes)
    {
        const int LargeBytes = 64_000;
        var store = new FilledStore();
        var lag = new CheckpointLag(SettingsWith(setting).Journal, store.State.AppliedIndex);
        var commands = 0;

        for (; !lag.IsDue(store.State); commands++)
        {
            store.Do(FilledStore.Set($"k{commands % keys:d5}", LargeBytes));
            lag.OnApplied(LargeBytes);
            lag.OnChanged(store.State);
        }

        Assert.Equal(megabytes, commands * LargeBytes / 1_000_000);
    }

    [Theory]
    [InlineData(384, 32)]
    [InlineData(3072, 256)]
    [InlineData(24_576, 512)]
    public void The_memory_plan_caps_the_log_size(long heapMebibytes, long logMebibytes)
    {
        var node = new NodeMemory(new MemoryPlan(SettingsWith(), heapMebibytes << 20, ownsProcess: true).Budgets);

        node.Open(GroupId.Zero).WantedLogBytes = 500 << 20;

        Assert.Equal(logMebibytes, node.MaxLogBytes >> 20);
    }

    [Theory]
    [InlineData(1, 1 << 20, "store.max-bytes=auto", 8)]
    [InlineData(1, 10 << 20, "store.max-bytes=auto", 4)]
    [InlineData(2500, 1 << 20, "store.max-bytes=auto", 60)]
    [InlineData(1, 1 << 20, "journal.checkpoint-max-log-bytes=1GiB", 60)]
    public void A_log_far_larger_than_the_data_gets_an_early_checkpoint(int keys, int bytesPerTick, string setting, int expectedTicks)
    {
        var store = new FilledStore();
        for (var number = 0; number < keys; number++)
        {
            store.Do(FilledStore.Set($"k{number}", ValueBytes));
        }

        var settings = SettingsWith(setting).Journal;
        var lag = new CheckpointLag(settings, store.State.AppliedIndex);
        var schedule = new CheckpointSchedule(settings.CheckpointInterval, lag);
        var ticks = 0;
        do
        {
            store.Do(FilledStore.Set("k0", ValueBytes));
            lag.OnApplied(bytesPerTick);
            ticks++;
        }
        while (!schedule.Tick(store.State));

        Assert.Equal(expectedTicks, ticks);
    }

    private static NodeSettings SettingsWith(params string[] settings) =>
        SettingsLoader.Load(new StartOptions { Set = settings }).Settings!;
}
