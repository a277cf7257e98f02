using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Node.Services;
using Keva.Node.Services.Versions;
using Keva.Node.Watching;
using Keva.Simulator.Tests.Scripting;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Versions;
using static Keva.Simulator.Tests.Scripting.ScriptedNode;

namespace Keva.Simulator.Tests.Stories;

/// <summary>The versions of keys, beside the other features.</summary>
public sealed class VersionStories
{
    [Fact]
    public void Versions_survive_a_snapshot_a_crash_of_all_nodes_and_a_restore() => Story.Run(Story.WithShortLog, cluster =>
    {
        var (absent, leader) = (cluster.Follower, cluster.Leader);
        absent.Stop();
        Keep(leader, "settings/");
        Enumerable.Range(0, 60).ToList().ForEach(number => leader.Set($"settings/{number % 5}", $"{number}"));
        var history = HistoryOf(leader);
        cluster.Wait(TimeSpan.FromSeconds(20));

        absent.Start();
        absent.WaitUntilReady();
        Assert.Equal(history, HistoryOf(absent));
        cluster.Crash(cluster.Nodes);
        cluster.Start(cluster.Nodes);
        cluster.WaitUntilReady();
        Assert.All(cluster.Nodes, node => Assert.Equal(history, HistoryOf(node)));
        var backup = absent.BackUp();
        cluster.LoseAll();
        absent.RestoreAlone(backup);

        Assert.Equal(50, history.Length);
        Assert.Equal(history, HistoryOf(absent));
    });

    [Fact]
    public void Spreading_leaves_keys_with_versions_in_the_main_group_and_a_deletion_over_all_groups_names_its_author() =>
        Story.Run(cluster =>
        {
            var node = cluster.Follower;
            Keep(node, "app/settings/");
            node.Set("app/settings/a", "1");
            node.Set("app/data/a", "1");

            var request = new SpreadRequest { Prefix = "app/", Force = true };
            var (plan, _) = node.Call("spread", all => all.Operations.Layouts.SpreadAsync(request));
            node.WaitForEndOfMove();
            var deletion = new WriteRequest(Transaction.Of(TransactionStep.DeletePrefix(Bytes("app/")))) { Atomicity = Atomicity.None };
            var deleted = node.Call("delete", all => As(all, "ann", "write:*").Keys.WriteAsync(deletion));

            Assert.Equal([("app/settings/", "versions")], plan!.Kept.Select(kept => (kept.Prefix, kept.Reason)));
            Assert.Equal(2, deleted.Transaction!.Deleted);
            Assert.Equal(["app/settings/a Deleted  ann", "app/settings/a Set 1 "], HistoryOf(node, withRevisions: false));
            Assert.Contains("keva unspread", TryKeep(node, "app/data/")!.Message, StringComparison.Ordinal);
            var space = node.Call("space", all => all.Operations.Spaces.CreateAsync(Bytes("app/settings/x/"), true, true, replicas: 3));
            Assert.Contains("have versions", space!.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_restore_into_a_running_cluster_brings_the_versions_and_spreads_only_the_other_keys()
    {
        var (backup, history) = (Array.Empty<byte>(), Array.Empty<string>());
        Story.Run(new(Nodes: 1), cluster =>
        {
            Keep(cluster.Leader, "settings/");
            Array.ForEach(["settings/a", "settings/a", "other"], key => cluster.Leader.Set(key, "v"));
            (backup, history) = (cluster.Leader.BackUp(), HistoryOf(cluster.Leader));
        });

        Story.Run(cluster =>
        {
            var node = cluster.Follower;
            node.Operate("keva restore --spread", async services =>
            {
                using var file = new BackupReader(new MemoryStream(backup), "the backup");
                return await services.Restore.RestoreAsync(file, await file.BeginAsync(default), force: false, CancellationToken.None);
            });
            node.SetWhenServed("settings/a", "later");

            Assert.Equal(history, HistoryOf(node)[1..]);
            Assert.Equal(("", "v"), (node.Process.Spaces.Table.Layout.OwnerOf("settings/a"u8), node.GetWhenServed("other")));
        });
    }

    [Fact]
    public void A_full_store_takes_no_rule_but_deletes_keys_and_keeps_their_versions() => Story.Run(new(Nodes: 1), cluster =>
    {
        var node = cluster.Leader;
        Keep(node, "settings/");
        node.Set("settings/a", "1");
        node.Process.Memory.Budgets = node.Process.Memory.Budgets with { MaxDataBytes = 1 };
        cluster.Wait(TimeSpan.FromSeconds(2));

        var refusal = TryKeep(node, "other/");
        Assert.Equal(KevaError.StoreFull, refusal?.Error);
        Assert.StartsWith("A budget of 8 MiB does not fit.", refusal!.Message, StringComparison.Ordinal);
        var deleted = node.Call("delete", all => all.Keys.DeleteAsync(Bytes("settings/a")));

        Assert.Equal((null, true, "1"), (deleted.Error, deleted.Existed, Encoding.UTF8.GetString(deleted.Previous.Span)));
        Assert.Equal(["settings/a Deleted  ", "settings/a Set 1 "], HistoryOf(node, withRevisions: false));
        node.Operate("drop", async all => (await all.Versions.DropAsync("settings/")).Failure);
    });

    [Fact]
    public void The_pages_of_a_folder_miss_no_version_even_within_one_revision() => Story.Run(new(Nodes: 1), cluster =>
    {
        var node = cluster.Leader;
        Keep(node, "s/");
        var sets = Enumerable.Range(0, 1200).Select(number => TransactionStep.Set(Bytes($"s/{number:D4}"), default));
        Array.ForEach([.. sets.Chunk(400)], steps => node.Call("set", all => all.Keys.TransactAsync(new([], [.. steps], []))));
        node.Call("delete", all => all.Keys.TransactAsync(Transaction.Of(TransactionStep.DeletePrefix(Bytes("s/0")))));
        node.Set("s/0001", "back");

        var query = new HistoryQuery(Bytes("s/"), IsPrefix: true) { Limit = 300, OnlyDeleted = true };
        List<KeyVersion> found = [];
        for (var hasMore = true; hasMore;)
        {
            var page = Read(node, query with { After = found.LastOrDefault() });
            found.AddRange(page.Versions);
            hasMore = page.HasMore;
        }

        Assert.Equal(
            Enumerable.Range(0, 1000).Where(number => number != 1).Select(number => $"s/{number:D4}"),
            found.Select(version => Encoding.UTF8.GetString(version.Key.Span)));
    });

    [Fact]
    public void A_revert_undoes_a_change_a_deletion_or_itself_unless_somebody_was_faster() => Story.Run(new(Nodes: 1), cluster =>
    {
        var node = cluster.Leader;
        var first = node.Set("s/a", "before the rule");
        Keep(node, "s/");
        Assert.Equal(KevaError.NotFound, Revert()?.Error);
        node.Set("s/a", "broken");
        node.Set("s/a", "broken");

        Assert.Equal(KevaError.PreconditionFailed, Revert(isExpected: page => page.Current == first)?.Error);
        Assert.Equal((null, "before the rule"), (Revert(), node.Get("s/a")));
        Assert.Equal((null, "broken"), (Revert(), node.Get("s/a")));
        var deletion = node.Call("delete", all => all.Keys.DeleteAsync(Bytes("s/a"))).Revision;
        Assert.Equal((null, "broken"), (Revert(isExpected: page => page.DeletedAt == deletion), node.Get("s/a")));
        Assert.Equal((null, "before the rule"), (Revert(), node.Get("s/a")));
        Assert.Equal((null, null), (Revert(deletion), node.Get("s/a")));
        Assert.Equal((null, "before the rule"), (Revert(first), node.Get("s/a")));

        KevaFailure? Revert(long to = HistoryQuery.Previous, Func<HistoryPage, bool>? isExpected = null) => node.Call("revert", all =>
            As(all, "bob", "write:s/*").History.RevertAsync(Bytes("s/a"), to, isExpected ?? (_ => true), default)).Outcome.Error;
    });

    /// <param name="steps">Each word is a value to set, or one of the other steps.</param>
    /// <param name="result">The value after the revert, or else what the revert has done.</param>
    [Theory]
    [InlineData("keep good delete broken", "good")]
    [InlineData("good keep delete broken delete broken broken", "good")]
    [InlineData("keep new", "deleted")]
    [InlineData("keep new new", "deleted")]
    [InlineData("keep new delete new", "deleted")]
    [InlineData("old keep old", "refused")]
    [InlineData("keep good broken purge broken", "refused")]
    public void A_revert_deletes_only_a_key_that_was_created_with_its_only_value(string steps, string result) =>
        Story.Run(new(Nodes: 1), cluster =>
        {
            var node = cluster.Leader;
            foreach (var step in steps.Split(' '))
            {
                Action act = step switch
                {
                    "keep" => () => Keep(node, "s/"),
                    "delete" => () => node.Call("delete", all => all.Keys.DeleteAsync(Bytes("s/a"))),
                    "purge" => () => node.Operate("purge", async all => (await all.Versions.PurgeAsync(Bytes("s/a"), false)).Failure),
                    _ => () => node.Set("s/a", step),
                };
                act();
            }

            var refusal = node.Call("revert", all => all.History.RevertAsync(Bytes("s/a"), HistoryQuery.Previous, _ => true, default))
                .Outcome.Error;

            Assert.Equal(result, refusal?.Error == KevaError.NotFound ? "refused" : node.Get("s/a") ?? "deleted");
        });

    [Theory]
    [InlineData("key")]
    [InlineData("prefix")]
    [InlineData("rule")]
    public void No_node_shows_a_purged_value_after_a_snapshot_or_a_crash_and_other_watches_resume(string purged) =>
        Story.Run(Story.WithShortLog with { Settings = [.. Story.WithShortLog.Settings, "store.previous-values=on"] }, cluster =>
        {
            var (absent, leader) = (cluster.Follower, cluster.Leader);
            Keep(leader, "s/");
            leader.Set("t/other", "first");
            var leaked = leader.Set("s/password", "secret");
            var changed = leader.Set("s/password", "new");
            leader.Set("t/other", "second");
            cluster.Wait(TimeSpan.FromSeconds(20));
            Assert.All(cluster.Nodes, node => Assert.Contains("secret", ValuesIn(node, "s/", leaked)));
            absent.Stop();

            leader.Operate("purge", async all => purged == "rule"
                ? (await all.Versions.DropAsync("s/")).Failure
                : (await all.Versions.PurgeAsync(Bytes(purged == "key" ? "s/password" : "s"), isPrefix: purged == "prefix")).Failure);
            AssertPurged(leader);
            Enumerable.Range(0, 150).ToList().ForEach(number => leader.Set("filler", $"{number}"));
            cluster.Wait(TimeSpan.FromSeconds(20));
            absent.Start();
            absent.WaitUntilReady();
            Assert.All(cluster.Nodes, AssertPurged);
            cluster.Crash(cluster.Nodes);
            cluster.Start(cluster.Nodes);
            cluster.WaitUntilReady();

            Assert.All(cluster.Nodes, AssertPurged);

            void AssertPurged(ScriptedNode node)
            {
                Assert.All(["", "s/", "s/password"], prefix => Assert.DoesNotContain("secret", ValuesIn(node, prefix, leaked)));
                Assert.Equal(KevaError.Compacted, Watch(node, "s/password", since: 0).Error?.Error);
                Assert.Equal([changed], Watch(node, "s/", leaked).Missed.Changes.Select(change => change.Revision));
                Assert.Equal(2, Watch(node, "t/", since: 0).Missed.Changes.Count);
            }
        });

    [Fact]
    public void A_key_that_is_set_and_expires_again_and_again_keeps_its_earlier_value() => Story.Run(cluster =>
    {
        var node = cluster.Follower;
        node.Operate("keep", async all => (await all.Versions.KeepAsync(new KeepVersionsRequest("s/", Count: 2))).Failure);
        node.Set("s/a", "good");

        for (var round = 0; round < 3; round++)
        {
            var set = Transaction.Of(TransactionStep.Set(Bytes("s/a"), Bytes("brief")) with { TimeToLive = 1000 });
            node.Call("set", all => all.Keys.TransactAsync(set));
            cluster.Wait(TimeSpan.FromSeconds(3));
        }

        Assert.Equal(["s/a Ended  ", "s/a Set brief ", "s/a Set good "], HistoryOf(node, withRevisions: false));
    });

    [Fact]
    public void A_token_can_reach_no_version_of_a_key_that_it_may_not_read() => Story.Run(new(Nodes: 1), cluster =>
    {
        var node = cluster.Leader;
        Keep(node, "s/");
        Array.ForEach(["s/open", "s/open2", "s/secret"], key => node.Set(key, "v"));
        var record = VersionKeys.OfPrefix("s/"u8);

        var (own, refusals) = node.Call("read", async all =>
        {
            var guarded = As(all, "ann", "read:s/open");
            using var watch = await guarded.Keys.WatchAsync(record, since: 0);
            KevaFailure?[] failures =
            [
                (await guarded.History.ReadAsync(new(Bytes("s/secret"), IsPrefix: false))).Error,
                (await guarded.History.ReadAsync(new(Bytes("no rule"), IsPrefix: false))).Error,
                (await guarded.History.ReadAsync(new(Bytes("s/open"), IsPrefix: true))).Error,
                (await guarded.Keys.ListAsync(new KeyRange { Prefix = record })).Error,
                watch.Error,
            ];
            return (await guarded.History.ReadAsync(new(Bytes("s/open"), IsPrefix: false)), failures);
        });

        Assert.Single(own.Versions);
        Assert.All(refusals, refusal => Assert.Equal(KevaError.Forbidden, refusal?.Error));
        using var everything = node.Call("watch", all => all.Keys.WatchAsync(default, since: 0));
        Assert.DoesNotContain(everything.Missed.Changes, change => SystemKeys.Contains(change.Record.Key.Span));
    });

    private static NodeServices As(NodeServices all, string name, string right) =>
        all.For(new AccessToken(name, "hash", new AccessRights([right]), default, CreatedBy: null, ExpiresAt: null));

    private static KevaFailure? TryKeep(ScriptedNode node, string prefix) =>
        node.Call("keep", all => all.Operations.Versions.KeepAsync(new KeepVersionsRequest(prefix))).Failure;

    private static void Keep(ScriptedNode node, string prefix) => Assert.Null(TryKeep(node, prefix));

    private static KeyWatch Watch(ScriptedNode node, string prefix, long since) => node.Call("watch", async all =>
    {
        using var watch = await all.Keys.WatchAsync(Bytes(prefix), since);
        return watch;
    });

    /// <summary>The values that the node shows to watches around the revision, and to a list at the revision.</summary>
    private static string[] ValuesIn(ScriptedNode node, string prefix, long revision)
    {
        var changes = new[] { 0, revision - 1, revision }.SelectMany(since => Watch(node, prefix, since).Missed.Changes);
        var records = changes.SelectMany(change => new[] { change.Record, change.Previous }).Where(record => !record.IsNone);
        var range = new KeyRange { Prefix = Bytes(prefix), Revision = revision, WithValues = true };
        var listed = node.Call("list", all => all.Keys.ListAsync(range)).Keys;
        var values = records.Select(record => record.Value).Concat(listed.Select(key => key.Value));
        return [.. values.Select(value => Encoding.UTF8.GetString(value.Span))];
    }

    private static HistoryPage Read(ScriptedNode node, HistoryQuery query) => node.Call("history", all => all.History.ReadAsync(query));

    private static string[] HistoryOf(ScriptedNode node, bool withRevisions = true) =>
    [
        .. Read(node, new(default, IsPrefix: true)).Versions.Select(version =>
            $"{Encoding.UTF8.GetString(version.Key.Span)} {version.Kind} {Encoding.UTF8.GetString(version.Value.Span)} {version.Author}"
            + (withRevisions ? $" {version.Revision} {version.Time}" : "")),
    ];
}
