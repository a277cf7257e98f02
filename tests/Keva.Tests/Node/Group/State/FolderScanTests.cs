using System.Globalization;
using Keva.Api;
using Keva.Node.Group.State;
using Keva.Node.Group.Watching;
using Keva.Node.Memory;
using Keva.Node.Services.Usage;
using Keva.Store;
using Keva.Tests.Node.Group.Capacity;
using static Keva.Tests.Node.Group.Capacity.FilledStore;

namespace Keva.Tests.Node.Group.State;

public sealed class FolderScanTests
{
    private readonly FilledStore store = new();

    [Fact]
    public void The_folders_below_a_prefix_count_as_they_do_for_the_limit()
    {
        store.Do(Set("a/b/1", 10), Set("a/b/c/2", 10), Set("a/b0", 10), Set("a/c/1", 500), Set("b/1", 10), OpenSession(1));

        var sums = Scan("a/", out _);

        Assert.Equal([new FolderModel("a/c/", 1, 569), new FolderModel("a/b/", 2, 160)], sums.Folders);
        Assert.Equal((4, 807, false), (sums.Keys, sums.Bytes, sums.More));
        Assert.Equal(5, Scan("", out _).Keys);
    }

    [Fact]
    public void A_long_scan_takes_several_turns_and_keeps_the_largest_folders()
    {
        for (var number = 0; number < 12_000; number++)
        {
            store.Do(Set(string.Create(CultureInfo.InvariantCulture, $"{number % 600:000}/{number:00000}"), number % 600));
        }

        var sums = Scan("", out var turns);

        Assert.Equal((3, 12_000, true), (turns, sums.Keys, sums.More));
        Assert.Equal(("599/", "100/"), (sums.Folders[0].Prefix, sums.Folders[^1].Prefix));
        Assert.All(sums.Folders, folder => Assert.Equal(20, folder.Keys));
    }

    [Fact]
    public void A_key_that_is_renamed_during_a_scan_counts_once()
    {
        for (var number = 0; number < 6000; number++)
        {
            store.Do(Set(string.Create(CultureInfo.InvariantCulture, $"m/{number}"), 1));
        }

        store.Do(Set("z/1", 1));

        var sums = Scan("", out _, between: () => store.Do(Delete("z/1"), Set("a/1", 1)));

        Assert.Equal([("m/", 6000L), ("z/", 1L)], sums.Folders.Select(folder => (folder.Prefix, folder.Keys)));
    }

    [Fact]
    public void A_folder_that_one_group_may_have_left_out_gets_no_sum()
    {
        var whole = new FoldersModel(2, 20, [new("a/", 1, 10), new("b/", 1, 10)], More: false, []);
        var cut = new FoldersModel(9, 90, [new("a/", 5, 50)], More: true, []);

        Assert.Equal([new FolderModel("a/", 6, 60)], FolderSurvey.Combine([whole, cut], []).Folders);
    }

    private FoldersModel Scan(string prefix, out int turns, Func<List<KeyChange>>? between = null)
    {
        var scan = new FolderScan(Bytes(prefix));
        var moments = new KeptMoments(new KeyHistory(0), NodeMemory.Account.Standalone(), TimeProvider.System);
        moments.Restart(store.State.Revision);
        store.State.KeepPreviousRecords();
        for (turns = 1; ; turns++)
        {
            if (turns > 1 && between is not null)
            {
                moments.OnChanged(between(), store.State);
            }

            if (scan.Continue(store.State, moments) is { Sums: { } sums })
            {
                return FolderSurvey.Combine([sums], []);
            }
        }
    }
}
