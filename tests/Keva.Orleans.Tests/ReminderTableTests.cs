using Microsoft.Extensions.DependencyInjection;

namespace Keva.Orleans.Tests;

public sealed class ReminderTableTests(Providers providers) : IClassFixture<Providers>
{
    private readonly IReminderTable table = providers.Create(Providers.NewServiceId()).GetRequiredService<IReminderTable>();

    [Theory]
    [InlineData("a/b\\#?", 1)]
    [InlineData("long", 5000)]
    public async Task A_reminder_keeps_its_fields_and_is_removed_only_with_its_name_and_latest_ETag(string text, int times)
    {
        var name = string.Concat(Enumerable.Repeat(text, times));
        var reminder = Reminder(name, name);
        var stale = (await table.UpsertRow(reminder, default))!;
        var latest = (await table.UpsertRow(reminder, default))!;

        var read = (await table.ReadRow(reminder.GrainId, name, default))!;
        Assert.Equal((reminder.GrainId, name, latest), (read.GrainId, read.ReminderName, read.ETag));
        Assert.Equal((reminder.StartAt, DateTimeKind.Utc, reminder.Period), (read.StartAt, read.StartAt.Kind, read.Period));
        Assert.False(await table.RemoveRow(reminder.GrainId, name, stale, default));
        Assert.False(await table.RemoveRow(reminder.GrainId, "other", latest, default));
        Assert.True(await table.RemoveRow(reminder.GrainId, name, latest, default));
        Assert.False(await table.RemoveRow(reminder.GrainId, name, latest, default));
        Assert.Null(await table.ReadRow(reminder.GrainId, name, default));
    }

    [Fact]
    public async Task Concurrent_writes_of_one_reminder_get_different_ETags()
    {
        var etags = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => table.UpsertRow(Reminder("ann", "wake"), default)));

        Assert.Equal(etags.Length, etags.Distinct().Count());
    }

    [Fact]
    public async Task A_range_of_the_ring_excludes_its_beginning_includes_its_end_and_wraps_around()
    {
        ReminderEntry[] all = [.. Enumerable.Range(0, 600).Select(number => Reminder($"{number / 2}", $"{number % 2}"))];
        await Task.WhenAll(all.Select(reminder => table.UpsertRow(reminder, default)));
        uint[] hashes = [.. all.Select(reminder => reminder.GrainId.GetUniformHashCode()).Order()];
        uint[] bounds = [0, hashes[0], hashes[250], hashes[250] + 1, hashes[^1], uint.MaxValue];

        foreach (var (begin, end) in bounds.SelectMany(_ => bounds, (begin, end) => (begin, end)))
        {
            var found = (await table.ReadRows(begin, end, default)).Reminders.Select(reminder => reminder.GrainId.GetUniformHashCode());
            Assert.Equal(hashes.Where(hash => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end), found.Order());
        }

        Assert.Equal(["0", "1"], (await table.ReadRows(all[2].GrainId, default)).Reminders.Select(reminder => reminder.ReminderName));
        Assert.Empty((await providers.Create("other").GetRequiredService<IReminderTable>().ReadRows(0, 0, default)).Reminders);
        await table.TestOnlyClearTable(default);
        Assert.Empty((await table.ReadRows(0, 0, default)).Reminders);
    }

    private static ReminderEntry Reminder(string grain, string name) => new()
    {
        GrainId = GrainId.Create("user", grain),
        ReminderName = name,
        StartAt = new DateTime(2027, 1, 1, 12, 0, 0, DateTimeKind.Utc).AddTicks(1),
        Period = TimeSpan.FromDays(40),
    };
}
