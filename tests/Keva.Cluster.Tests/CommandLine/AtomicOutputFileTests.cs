using System.Runtime.Versioning;
using System.Text;
using Keva.Cli.Files;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>Commands write a file completely or not at all, and at the path that the user gave.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class AtomicOutputFileTests : IDisposable
{
    private const UnixFileMode ForOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public void Writing_to_a_symlink_replaces_the_target_and_keeps_the_link()
    {
        Directory.CreateDirectory(directory.Sub("disk/weekly"));
        Link("weekly", "disk/weekly");
        (string Path, string File)[] cases =
        [
            (Link("relative", "today"), "today"),
            (Link("absolute", directory.Sub("other")), "other"),
            (Link("chain", "relative"), "today"),
            (Link("into", "disk/weekly/1"), "disk/weekly/1"),

            // "weekly/.." is the directory above the one to which "weekly" leads.
            (Link("disk/weekly/up", "../2"), "disk/2"),
            (directory.Sub("weekly/up"), "disk/2"),
        ];
        foreach (var (path, file) in cases)
        {
            foreach (var text in new[] { "first", "second" })
            {
                Write(path, text);

                Assert.Equal(text, File.ReadAllText(directory.Sub(file)));
                Assert.NotNull(new FileInfo(path).LinkTarget);
            }
        }

        Assert.Contains(
            "leads to itself", Assert.Throws<IOException>(() => Write(Link("a", "b"), Link("b", "a"))).Message, StringComparison.Ordinal);
        Assert.Contains(
            "is a directory", Assert.Throws<IOException>(() => Write(directory.Sub("weekly"), "")).Message, StringComparison.Ordinal);
        Assert.Contains(
            "there is no directory", Assert.Throws<IOException>(
                () => Write(directory.Sub("none/1"), "")).Message, StringComparison.Ordinal);
    }

    [FactOnLinux]
    [UnsupportedOSPlatform("windows")]
    public void A_secret_file_never_gets_wider_permissions_than_the_file_it_replaces()
    {
        (UnixFileMode? Older, UnixFileMode Newer)[] cases =
        [
            (null, ForOwner),
            (ForOwner | UnixFileMode.GroupRead, ForOwner | UnixFileMode.GroupRead),
            (ForOwner | UnixFileMode.GroupRead | UnixFileMode.OtherRead, ForOwner),
        ];
        foreach (var (older, newer) in cases)
        {
            var path = directory.Sub(newer.ToString() + older);
            if (older is { } mode)
            {
                File.WriteAllText(path, "older");
                File.SetUnixFileMode(path, mode);
            }

            Write(path, "newer");

            Assert.Equal(newer, File.GetUnixFileMode(path));
        }
    }

    [Fact]
    public void A_leftover_temporary_file_is_replaced_and_a_concurrent_writer_is_refused()
    {
        var path = directory.WriteFile("nightly", "older");
        directory.WriteFile("nightly.new", "half of what a killed program wrote");
        using (var first = AtomicOutputFile.Create(path))
        {
            first.Content.Write("half"u8);
            Assert.Throws<IOException>(() => AtomicOutputFile.Create(path));
        }

        Assert.Equal("older", File.ReadAllText(path));
        Assert.Equal([path], Directory.GetFiles(directory.Path));
        Write(path, "newer");
        Assert.Equal("newer", File.ReadAllText(path));
        Assert.Equal([path], Directory.GetFiles(directory.Path));
    }

    [FactIfMayMount]
    public void A_full_disk_leaves_the_old_file_unchanged()
    {
        using var disk = new SmallDisk(1);
        var path = Path.Combine(disk.Path, "nightly");
        Write(path, "older");

        Assert.Throws<IOException>(() => Write(path, new string('a', 2 << 20)));

        Assert.Equal("older", File.ReadAllText(path));
        Assert.Equal([path], Directory.GetFiles(disk.Path));
    }

    private static void Write(string path, string text)
    {
        using var file = AtomicOutputFile.Create(path);
        file.Content.Write(Encoding.UTF8.GetBytes(text));
        file.Complete();
    }

    private string Link(string name, string target) => File.CreateSymbolicLink(directory.Sub(name), target).FullName;
}
