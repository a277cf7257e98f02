using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Group.Quarantines;
using Keva.Node.Health;
using Keva.Raft;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Group.Quarantines;

public sealed class NodeQuarantineTests
{
    private string verdict = "";
    private string committed = "";
    private string? diskProblem;

    [Fact]
    public void A_verdict_is_saved_once_the_disk_works_and_holds_until_a_repair()
    {
        var node = Start(cluster: 1);
        diskProblem = "full";
        node.Enter(Quarantine.All[1], GroupId.Zero);
        diskProblem = null;
        node.SaveVerdict();

        Assert.Equal(Quarantine.All[1], Start(cluster: 1).Current);
        Assert.Null(Start(cluster: 2).Current);
    }

    [Fact]
    public void Notes_of_commits_count_only_if_they_are_whole_and_of_this_cluster()
    {
        var (notes, group, entry) = (Start(cluster: 1).Commits, new GroupId(7), new EntryId(new LogIndex(40), new Term(3)));
        notes.Note(group, entry);
        notes.Note(group, EntryId.Zero);
        notes.SaveChanges();
        committed += "the rest of a longer text";

        Assert.Equal(entry, Start(cluster: 1).Commits.Find(group));
        Assert.Equal(EntryId.Zero, Start(cluster: 2).Commits.Find(group));
        committed = committed.Replace("40@", "49@", StringComparison.Ordinal);
        Assert.Equal(EntryId.Zero, Start(cluster: 1).Commits.Find(group));
    }

    private NodeQuarantine Start(ulong cluster)
    {
        var node = new NodeQuarantine(new HistoryFiles(verdict, committed, TryWriteCommitted), Save, NullLogger.Instance);
        node.Load(new ClusterId(cluster));
        return node;
    }

    private bool TryWriteCommitted(string text)
    {
        committed = text;
        return true;
    }

    private void Save(string name, Action<Stream> write, Action<string?> completed)
    {
        Assert.Equal(HistoryFiles.QuarantineName, name);
        using var content = new MemoryStream();
        write(content);
        verdict = diskProblem is null ? Encoding.UTF8.GetString(content.ToArray()) : verdict;
        completed(diskProblem);
    }
}
