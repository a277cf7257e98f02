using Keva.Journal.Storage;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

public sealed class DataSyncTests
{
    [Fact]
    public void Flush_succeeds_after_another_handle_appends_to_the_file()
    {
        using var directory = new TemporaryDirectory();
        var path = directory.File("log");
        File.WriteAllBytes(path, new byte[100]);
        using var sync = DataSync.Open(path);

        File.AppendAllText(path, "more");
        sync.Flush();

        Assert.Equal(104, new FileInfo(path).Length);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(256 * 1024)]
    [InlineData((256 * 1024) + 1)]
    public void Rewrite_preserves_the_content_and_ignores_a_missing_file(int length)
    {
        using var directory = new TemporaryDirectory();
        var content = new byte[length];
        new Random(length).NextBytes(content);
        File.WriteAllBytes(directory.File("log"), content);

        DataSync.Rewrite(directory.File("log"));
        DataSync.Rewrite(directory.File("no such file"));

        Assert.Equal(content, File.ReadAllBytes(directory.File("log")));
        Assert.False(File.Exists(directory.File("no such file")));
    }

    [Fact]
    public void A_failed_sync_throws_an_IOException()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        // A file that is not backed by a disk cannot be synced.
        using var sync = DataSync.Open("/dev/null");

        Assert.Equal("cannot synchronise /dev/null with the disk: Invalid argument", Assert.Throws<IOException>(sync.Flush).Message);
    }
}
