using System.Text;
using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store.Commands;
using Keva.Tests.Journal.Support;

namespace Keva.Tests.Node.Recovery;

/// <summary>The real working directory of host1, one of three voters.</summary>
internal static class SampleDirectory
{
    public static readonly ClusterId Old = new(0xfeed);
    public static readonly NodeId Self = new(1);
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);
    public static readonly ClusterConfiguration Three = ClusterConfiguration.OfVoters(
        Enumerable.Range(1, 3)
            .Select(number => new RaftMember(new NodeId((ulong)number), $"host{number}", $"host{number}:370", $"host{number}:380")));
    public static readonly GroupId Space = new(1);

    private static readonly ClusterConfiguration Others = ClusterConfiguration.OfVoters(Three.Members.Where(member => member.Id != Self));

    /// <summary>Makes the directory of a node with the keys a, d, e and f, and with the space cache/ that has two keys.</summary>
    public static void MakeMember(string path, bool isInSpace = true)
    {
        using var directory = WorkingDirectory.Open(path, "host1", Self);
        var events = new RecordingEvents();
        using (var journal = LogJournal.Open(directory.JournalPath, events, SqliteJournalHarness.Options))
        {
            journal.Recover(GroupId.Zero);
            Assert.True(events.Wait(received => received.RecoveredLogs.Count == 1, Deadline));
            journal.Enqueue(new JournalWrite(GroupId.Zero, 1, Samples.Vote(3, 2), new LogReset(EntryId.Zero, Three), Entries(
                1,
                term: 3,
                Set("a"),
                Transaction.Of(
                    TransactionStep.CreateSpace("cache/"u8.ToArray(), ClusterConfigurationCodec.Encode(isInSpace ? Three : Others))),
                Set("d"),
                Set("e"),
                Set("f"))));
            Assert.True(events.Wait(received => received.PersistedWrites.Count == 1, Deadline));
            if (isInSpace)
            {
                journal.Recover(Space);
                Assert.True(events.Wait(received => received.RecoveredLogs.Count == 2, Deadline));
                var begin = new LogReset(Samples.Id(2, 3), Three);
                journal.Enqueue(new JournalWrite(
                    Space,
                    1,
                    Samples.Vote(4, 2),
                    begin,
                    Entries(3, term: 4, [.. Enumerable.Range(3, 5).Select(i => Set(i < 6 ? "cache/6" : $"cache/{i}"))])));
                Assert.True(events.Wait(received => received.PersistedWrites.Count == 2, Deadline));
            }
        }

        directory.Form(Old.Value, ClusterConfigurationCodec.Encode(Three));
    }

    private static ICommand Set(string key) => new SetCommand(Encoding.UTF8.GetBytes(key), default);

    private static EntryBatch Entries(long first, long term, params ICommand[] commands) => new(
        [.. commands.Select((command, i) =>
            new LogEntry(new LogIndex(first + i), new Term(term), EntryKind.Command, command.Encode(new ProposalOrigin(1, 1))))]);
}
