using Keva.Raft.Driver;

namespace Keva.Tests.Raft;

public sealed class LogShareTests
{
    [Theory]
    [InlineData(16, 1, 0, 4)]
    [InlineData(16, 1, 10, 10)]
    [InlineData(16, 1, 100, 16)]
    [InlineData(16, 4, 0, 1)]
    [InlineData(16, 4, 100, 4)]
    [InlineData(2, 1, 0, 2)]
    [InlineData(64, 2, 0, 32)]
    public void The_retained_log_follows_the_data_unless_its_limit_was_raised(long limit, int groups, long data, long mebibytes) =>
        Assert.Equal(mebibytes << 20, LogShare.Of(limit << 20, bytesForFollowers: 0, groups, data << 20).RetainedBytes);
}
