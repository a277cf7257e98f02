using Keva.Api;
using Keva.Node.Backups.Schedule;

namespace Keva.Node.Backups.Copies;

/// <summary>What a node has said about its files. Files whose names do not follow Keva's pattern are left out.</summary>
/// <param name="AskedAt">The timestamp before the request. The ages in the answer count at least from then.</param>
internal sealed record NodeListing(BackupFilesModel State, OwnFiles Files, long AskedAt)
{
    /// <summary>The number of the newest complete backup; 0 if there is none. Only the files from this number on still change.</summary>
    public long Newest { get; } = Files.Backups.Keys.Where(name => name.IsComplete).Select(name => name.Number).DefaultIfEmpty().Max();

    public static NodeListing Of(BackupFilesModel answer, long askedAt) =>
        new(answer, OwnFiles.Of(answer.Files.Select(file => (file.Name, file.Bytes)), BackupFiles.OwnerOf(answer)), askedAt);

    /// <summary>Takes in a list from <see cref="Newest"/> on. Returns null if the node has other backups now.</summary>
    public NodeListing? With(NodeListing recent)
    {
        if (!recent.Files.Backups.Keys.ToHashSet().SetEquals(Files.Backups.Keys.Where(name => name.Number >= Newest)))
        {
            return null;
        }

        var changes = Files.Changes.Where(file => file.Key.Backup < Newest).Concat(recent.Files.Changes).DistinctBy(file => file.Key);
        return new NodeListing(recent.State, Files with { Changes = changes.ToDictionary() }, recent.AskedAt);
    }
}
