using Keva.Api;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Base;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Replicas;

/// <summary>Turns a replica that a repair has replaced into a backup, which lacks all other groups.</summary>
internal static class ReplacedReplica
{
    public static string FileNameOf(uint group) => FormattableString.Invariant($"replaced-group-{group}.backup");

    public static BackupDescription Describe(Space space, StoredGroup replica, SpaceTable table, ClusterView view, DateTimeOffset now)
    {
        var groups = table.All.Select(one => one.Name == space.Name
            ? BackupSpace.Of(space.Prefix, space.Group, replica.Server.Log.LastEntry)
            : BackupSpace.Of(one.Prefix, one.Group, applied: null));
        var description = new BackupDescription(
            view.ClusterName, view.ClusterId ?? "", view.SelfName, now.UtcDateTime, replica.State.Revision, NodeVersion.Text)
        {
            // No repair may prefer this backup to a replica of group 0.
            Main = new LogEntryModel(0, 0),
        };
        return description.With([.. groups], layout: null);
    }

    public static void Write(BackupDescription description, StateMachine state, Stream file)
    {
        using var snapshot = new StateSnapshot(state);
        using var writer = new BackupWriter();
        file.Write(writer.Begin(description).Span);
        CheckpointChunk? chunk = null;
        for (var number = 0L; chunk is not { IsLast: true }; number++)
        {
            snapshot.Read(number, reading => chunk = reading.Chunk);
            file.Write(writer.Add(chunk!.Records).Span);
        }

        file.Write(writer.End().Span);
    }
}
