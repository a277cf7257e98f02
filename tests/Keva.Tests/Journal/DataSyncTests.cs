using Keva.Journal.Storage;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

public sealed class DataSyncTests
{
    [Fact]
    public void What_somebody_else_writes_to_the_file_is_synchronised_also_if_it_grows()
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
    public void What_is_written_again_stays_as_it_is(int length)
    {
        using var directory = new TemporaryDirectory();
        var content = new byte[length];
        new Random(length).NextBytes(content);
        File.WriteAllBytes(directory.File("log"), content);

        DataSync.WriteAgain(directory.File("log"));
        DataSync.WriteAgain(directory.File("no such file"));

        Assert.Equal(content, File.ReadAllBytes(directory.File("log")));
        Assert.False(File.Exists(directory.File("no such file")));
    }

    [Fact]
    public void A_synchronisation_that_fails_is_never_taken_for_one_that_did_not()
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
