using System.Text;
using Keva.Node.Group.Watching;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Tests.Node.Group.Watching;

/// <summary>When a watcher can resume where it stopped, and when it must list its keys again.</summary>
public sealed class KeyHistoryTests
{
    private readonly KeyHistory history = new(maxBytes: 10_000);
    private readonly List<(string Key, long Revision)> written = [];

    [Fact]
    public void A_watch_of_unchanged_keys_resumes_after_many_writes_to_other_keys()
    {
        Write("app/settings/color");
        var known = history.Revision;
        for (var i = 0; i < 50_000; i++)
        {
            Write($"app/sessions/{i * 7919 % 100_003}");
        }

        Assert.True(history.From > known);
        Assert.All(["app/settings/", "app/settings/color", "app/t", "b"], prefix => Assert.Equal([], Since(known, prefix)));
        Assert.All(["", "app/", "app/sessions/", "app/sessions/1"], prefix => Assert.Null(Since(known, prefix)));
        Assert.Null(Since(known - 1, "app/settings/"));
        Write("app/settings/color");
        Assert.Equal(["app/settings/color"], Since(known, "app/settings/"));
    }

    [Fact]
    public void Hot_keys_do_not_keep_watches_of_neighbouring_keys_from_resuming()
    {
        var known = history.Revision;
        for (var i = 0; i < 50_000; i++)
        {
            Write($"counter/{i % 5_000 * 2:0000}");
        }

        Assert.All(["counter/0001", "counter/4711", "counter/9999"], key => Assert.Equal([], Since(known, key)));
        Assert.Null(Since(known, "counter/4710"));
    }

    [Fact]
    public void The_history_never_skips_a_change_silently()
    {
        var random = new Random(1);
        var proved = 0;
        for (var i = 0; i < 30_000; i++)
        {
            Write(DrawKey(letter => letter * letter * letter));
            if (i % 100 == 0)
            {
                var known = history.Revision - Math.Min(history.Revision, random.Next(2_000));
                var prefix = DrawKey(letter => letter);
                if (Since(known, prefix) is { } missed)
                {
                    proved += known < history.From ? 1 : 0;
                    Assert.Equal(
                        written
                            .Where(change => change.Revision > known && change.Key.StartsWith(prefix, StringComparison.Ordinal))
                            .Select(change => change.Key),
                        missed);
                }
            }
        }

        Assert.InRange(proved, 1, 300);

        // Some letters are rarer than others in what is written.
        string DrawKey(Func<double, double> skew) =>
            string.Concat(Enumerable.Range(0, random.Next(1, 6)).Select(_ => "abcdefghij/"[(int)(11 * skew(random.NextDouble()))]));
    }

    [Fact]
    public void A_watch_cannot_resume_from_before_the_start_of_the_history()
    {
        history.Begin(100, []);
        Assert.Null(Since(99, "a"));
        Assert.Equal([], Since(100, "a"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_000)]
    public void A_watch_cannot_resume_across_the_deletion_of_its_space(int laterChanges)
    {
        Write("t");
        var known = history.Revision;
        history.Add(
            [new KeyChange(KeyChangeKind.Deleted, 9, KeyValueRecord.Create(new RecordView(SystemKeys.Space("s/"u8), default, 9, 9, 1)))],
            9);
        for (var i = 0; i < laterChanges; i++)
        {
            Write("u");
        }

        Assert.All(["s/", "s/1", "s"], prefix => Assert.Null(Since(known, prefix)));
        Assert.All(["t", "s0"], prefix => Assert.Equal([], Since(known, prefix)));
        Assert.Equal([], Since(9, "s/"));
    }

    [Fact]
    public void After_a_purge_nobody_can_ask_for_the_time_in_which_the_keys_were_in_another_group()
    {
        var arrival = new SliceEvent(KeyInterval.ForPrefix("s/"u8.ToArray()), ClosedAt: 5);
        history.Add([new KeyChange(KeyChangeKind.Set, 6, arrival.ToRecord(6))], 6);

        history.Purge([KeyInterval.ForKey("s/secret"u8.ToArray())]);

        Assert.Null(history.OwnSince(0, "s/"u8.ToArray(), SpaceTable.Empty));
        Assert.NotNull(history.OwnSince(0, "s/other"u8.ToArray(), SpaceTable.Empty));
        Assert.NotNull(history.OwnSince(6, "s/"u8.ToArray(), SpaceTable.Empty));
    }

    private List<string>? Since(long revision, string prefix) =>
        history.Since(revision, Encoding.UTF8.GetBytes(prefix))?.Select(change => Encoding.UTF8.GetString(change.Record.Key.Span)).ToList();

    private void Write(string key)
    {
        var revision = history.Revision + 1;
        var record = KeyValueRecord.Create(new RecordView(Encoding.UTF8.GetBytes(key), default, revision, revision, 1));
        history.Add([new KeyChange(KeyChangeKind.Set, revision, record)], revision);
        written.Add((key, revision));
    }
}
