using Keva.Journal.Storage;
using Keva.Raft;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Journal;

public sealed class TailFileTests : IDisposable
{
    private const int HeaderBytes = 16;

    private readonly TemporaryDirectory directory = new();

    private string Path => directory.File("tail");

    public void Dispose() => directory.Dispose();

    [Fact]
    public void The_tail_file_keeps_the_last_acknowledgement_of_each_group()
    {
        Acknowledge((1, 10), (2, 20), (1, 11));

        Assert.Equal([(1, 11), (2, 20)], Remembered());
    }

    [Fact]
    public void A_group_can_be_removed_from_the_tail_file_and_added_again()
    {
        Acknowledge((1, 10), (2, 20));
        using (var tail = TailFile.Open(Path))
        {
            tail.Forget(new GroupId(1));
            tail.Forget(new GroupId(3));
        }

        Assert.Equal([(2, 20)], Remembered());
        Acknowledge((1, 1));
        Assert.Equal([(1, 1), (2, 20)], Remembered());
    }

    [Fact]
    public void A_new_group_does_not_overwrite_a_valid_slot_of_a_damaged_tail_file()
    {
        Acknowledge((1, 10), (2, 20));
        var bytes = File.ReadAllBytes(Path);
        bytes[HeaderBytes] ^= 1; // invalidates the slot of group 1
        File.WriteAllBytes(Path, bytes);

        Acknowledge((3, 30));

        Assert.Equal([(2, 20), (3, 30)], Remembered());
    }

    [Fact]
    public void Probing_for_disk_space_leaves_the_tail_file_unchanged()
    {
        Acknowledge((1, 10));
        var before = File.ReadAllBytes(Path);

        using (var tail = TailFile.Open(Path))
        {
            tail.GrowAndShrink();
        }

        Assert.Equal(before, File.ReadAllBytes(Path));
    }

    private void Acknowledge(params (uint Group, long Sequence)[] rows)
    {
        using var tail = TailFile.Open(Path);
        foreach (var (group, sequence) in rows)
        {
            tail.Acknowledge(new GroupId(group), sequence);
        }
    }

    private IEnumerable<(uint Group, long Sequence)> Remembered()
    {
        using var tail = TailFile.Open(Path);
        return [.. tail.Acknowledged.Select(pair => (pair.Key.Value, pair.Value))];
    }
}
