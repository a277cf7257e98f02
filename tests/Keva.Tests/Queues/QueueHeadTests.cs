using System.Globalization;
using Keva.Client;
using Keva.Client.Queues;

namespace Keva.Tests.Queues;

public sealed class QueueHeadTests
{
    private static readonly QueueKeys Keys = new("q");

    private readonly QueueHead head = new(Keys, revision: 10);

    [Fact]
    public void Each_write_of_a_job_counts_an_attempt_and_only_its_claim_hides_the_job()
    {
        Assert.Null(Apply("jobs/a", 11));
        Assert.Equal(1, Assert.Single(head.Unclaimed).NextAttempt);

        Assert.NotNull(Apply("jobs/a", 12));
        Apply("claims/a", 12);
        Assert.Empty(head.Unclaimed);

        Assert.NotNull(Apply("claims/a", 13, isSet: false));
        Assert.Equal((2, 12), (Assert.Single(head.Unclaimed).NextAttempt, head.Unclaimed.Single().Stored.Revision));
    }

    [Fact]
    public void Changes_that_the_lists_have_shown_do_not_count_twice()
    {
        head.Add(Keys.Parse(new KevaKey(Keys.Jobs + "a", 15) { Version = 1 })!);

        Apply("jobs/b", 10);
        Apply("jobs/a", 14, isSet: false);
        Apply("jobs/a", 15);

        Assert.Equal(("a", 1), (Assert.Single(head.Unclaimed).Id, head.Unclaimed.Single().NextAttempt));
    }

    [Theory]
    [InlineData("set 11, set 12, delete 12")]
    [InlineData("set 11, set 12, delete 12, set 13")]
    [InlineData("set 11, delete 12, set 12")]
    [InlineData("set 11, set 12, set 13, delete 13, set 13, set 14")]
    [InlineData("set 11, delete 11, set 12, set 13, delete 13")]
    public void Transactions_that_change_a_job_twice_leave_a_true_copy_whenever_the_list_was_made(string history)
    {
        var changes = history.Split(", ").Select(change => (IsSet: change[0] == 's', Revision: Number(change.Split(' ')[1]))).ToArray();
        for (var listedAt = 10; listedAt <= changes[^1].Revision; listedAt++)
        {
            var copy = new QueueHead(Keys, revision: 10);
            if (JobAt(listedAt) is { } listed)
            {
                copy.Add(Keys.Parse(listed)!);
            }

            Array.ForEach(changes, change => copy.Apply(new QueueChange(new KevaKey(Keys.Jobs + "a", change.Revision), change.IsSet)));

            var (stored, copied) = (JobAt(int.MaxValue), copy.Unclaimed.SingleOrDefault()?.Stored);
            Assert.Equal((stored?.Revision, stored?.Version), (copied?.Revision, copied?.Version));
        }

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

        KevaKey? JobAt(int revision)
        {
            var sets = changes.Where(change => change.Revision <= revision).Reverse().TakeWhile(change => change.IsSet).ToArray();
            return sets.Length == 0 ? null : new KevaKey(Keys.Jobs + "a", sets[0].Revision) { Version = sets.Length };
        }
    }

    [Fact]
    public void Jobs_behind_the_end_of_a_list_and_other_keys_are_left_out()
    {
        head.EndAt(Keys.Jobs, new KevaPage([], [], Next: Keys.Jobs + "m", Revision: 10));

        Array.ForEach(["jobs/z", "jobs/a", "dead/b", "schedules/c", "delayed/soon"], key => Apply(key, 11));

        Assert.Equal("a", Assert.Single(head.Unclaimed).Id);
    }

    private ListedJob? Apply(string key, long revision, bool isSet = true) =>
        head.Apply(new QueueChange(new KevaKey(Keys.Prefix + key, revision), isSet));
}
