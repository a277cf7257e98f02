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
