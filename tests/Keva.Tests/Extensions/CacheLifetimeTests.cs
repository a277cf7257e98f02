using Keva.Extensions.Caching;

namespace Keva.Tests.Extensions;

public sealed class CacheLifetimeTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly TimeSpan Sliding = TimeSpan.FromSeconds(80);

    [Theory]
    [InlineData(0, false)]
    [InlineData(9.9, false)]
    [InlineData(10, true)]
    [InlineData(1000, true)]
    [InlineData(-5, true)]
    public void Renewal_is_due_after_an_eighth_of_the_sliding_expiration_or_if_the_timestamp_is_in_the_future(
        double secondsSince, bool isDue) =>
        Assert.Equal(isDue, new CacheLifetime(Sliding, null, Now).IsRenewalDue(Now, Now + TimeSpan.FromSeconds(secondsSince)));

    [Fact]
    public void An_entry_is_not_renewed_if_it_already_lives_until_its_absolute_expiration()
    {
        Assert.False(new CacheLifetime(Sliding, Now + TimeSpan.FromSeconds(90), Now).IsRenewalDue(Now, Now + TimeSpan.FromSeconds(50)));
        Assert.True(new CacheLifetime(Sliding, Now + TimeSpan.FromSeconds(91), Now).IsRenewalDue(Now, Now + TimeSpan.FromSeconds(50)));
        Assert.False(new CacheLifetime(Sliding, Now + TimeSpan.FromSeconds(91), Now).IsRenewalDue(Now, Now + TimeSpan.FromSeconds(91)));
    }

    [Fact]
    public void The_TTL_is_nine_eighths_of_the_sliding_expiration_but_never_outlasts_the_absolute_expiration()
    {
        Assert.Equal(TimeSpan.FromSeconds(90), new CacheLifetime(Sliding, null, Now).TtlAt(Now));
        Assert.Equal(TimeSpan.FromSeconds(85), new CacheLifetime(Sliding, Now + TimeSpan.FromSeconds(85), Now).TtlAt(Now));
        Assert.Null(new CacheLifetime(null, null, Now).TtlAt(Now));
    }
}
