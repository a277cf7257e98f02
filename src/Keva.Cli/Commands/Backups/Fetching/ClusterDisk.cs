using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups.Fetching;

/// <summary>
/// Shows the backup files of all members as one directory, which can only be read. So a moment is found by the same rules as in a local
/// directory, and only the bytes that these rules read cross the network.
/// </summary>
internal sealed class ClusterDisk : IBackupDisk, IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, (MemberFiles Member, long Bytes)> files = new(StringComparer.Ordinal);
    private readonly Dictionary<MemberFiles, string> lostMembers = [];
    private readonly ProgressLine progress;
    private readonly CancellationToken cancellation;
    private ChunkCache? cache;
    private long fetchedBytes;

    private ClusterDisk(ClusterListing listing, MemberFiles[] members, ProgressLine progress, CancellationToken cancellation)
    {
        Listing = listing;
        this.progress = progress;
        this.cancellation = cancellation;
        foreach (var (member, listed) in members.Zip(listing.Members))
        {
            if (listed.List is not { } list)
            {
                continue;
            }

            // This leaves out every name that the member could not have written.
            var own = NodeListing.Of(list, askedAt: 0).Files;
            foreach (var (name, bytes) in own.Backups)
            {
                files[name.ToString()] = (member, bytes);
            }

            foreach (var (name, bytes) in own.Changes)
            {
                files[name.ToString()] = (member, bytes);
            }
        }
    }

    public ClusterListing Listing { get; }

    public required string ClusterId { get; init; }

    /// <summary>Why members have stopped giving their files since they listed them.</summary>
    public IEnumerable<string> Losses => lostMembers.Values;

    public string Path => "backup.directory";

    /// <summary>Lists the members' files, and warns of members that give none.</summary>
    /// <param name="clusterId">The id that the user has named; null for none.</param>
    /// <exception cref="IOException">There is no backup, or the token may not read backups.</exception>
    /// <exception cref="KevaException">No node answers.</exception>
    public static async Task<ClusterDisk> OpenAsync(
        NodeConnection connection, string? clusterId, ProgressLine progress, CancellationToken cancellation)
    {
        var survey = new FileSurvey(progress);
        var view = await connection.ForCluster(Timeout).ReadClusterAsync(cancellation);
        if (view.ClusterId is null)
        {
            throw new IOException($"{view.Node} is not yet part of a cluster");
        }

        if (clusterId is not null && !clusterId.Equals(view.ClusterId, StringComparison.OrdinalIgnoreCase))
        {
            throw new IOException($"the nodes give only the files of the cluster {view.ClusterId}. For another cluster, name a directory");
        }

        var members = view.Members.Select(member => new MemberFiles(connection, view.ClusterId, member.Name)).ToArray();
        var listing = await ListAsync(survey.RunAsync(view, members, cancellation), connection);
        progress.Clear();
        foreach (var warning in listing.Warnings)
        {
            Terminal.Error($"warning: {Terminal.OneLine(warning)}");
        }

        if (listing.FindObstacle() is { } obstacle)
        {
            throw new IOException(obstacle);
        }

        return new ClusterDisk(listing, members, progress, cancellation) { ClusterId = view.ClusterId };
    }

    /// <summary>Keeps the fetched changes in a temporary file from now on, for a caller that reads them more than once.</summary>
    public void CacheChanges() => cache ??= new ChunkCache();

    public IReadOnlyList<(string Name, long Bytes)> List(string prefix) =>
        [.. files.Where(file => file.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(file => (file.Key, file.Value.Bytes))];

    public Stream OpenRead(string name)
    {
        if (!files.TryGetValue(name, out var file))
        {
            throw new FileNotFoundException($"no node has listed {name}");
        }

        var kept = ChangeFileName.Parse(name) is null ? null : cache;
        return new FetchedFile(file.Bytes, async offset =>
        {
            if (kept?.Find(name, offset) is { } known)
            {
                return known;
            }

            var chunk = await FetchAsync(file.Member, name, offset);
            kept?.Add(name, offset, chunk.Span);
            return chunk;
        });
    }

    public long? FindFreeBytes() => null;

    public Stream Create(string name) => throw new NotSupportedException();

    public Stream Append(string name, long position) => throw new NotSupportedException();

    public void Sync(Stream file) => throw new NotSupportedException();

    public void SyncName(string name) => throw new NotSupportedException();

    public void Rename(string from, string to) => throw new NotSupportedException();

    public void Delete(string name) => throw new NotSupportedException();

    public void Dispose() => cache?.Dispose();

    private static async Task<ClusterListing> ListAsync(Task<ClusterListing> survey, NodeConnection connection)
    {
        try
        {
            return await survey;
        }
        catch (KevaException refusal) when (refusal.Code is "forbidden" or "unauthenticated")
        {
            var reason = RequestFailure.Explain(refusal, connection.Node).TrimEnd('.');
            throw new IOException($"without a directory, this command needs the right 'backup'. {reason}", refusal);
        }
    }

    /// <summary>A file that cannot be fetched counts as damaged. The readers then use other files, or refuse.</summary>
    private async Task<ReadOnlyMemory<byte>> FetchAsync(MemberFiles member, string name, long offset)
    {
        // Each further request would wait for its timeout again.
        if (lostMembers.TryGetValue(member, out var earlier))
        {
            throw new BackupException(earlier);
        }

        ReadOnlyMemory<byte> chunk;
        try
        {
            chunk = await member.ReadAsync(name, offset, cancellation);
        }
        catch (IOException failure)
        {
            lostMembers[member] = $"{member.Name} has stopped giving its files: {failure.Message}";
            throw new BackupException(lostMembers[member]);
        }

        if (chunk.IsEmpty)
        {
            throw new BackupException($"{member.Name} has deleted {name} meanwhile");
        }

        fetchedBytes += chunk.Length;
        progress.Print(() => $"fetching backups and changes: {SizeText.Short(fetchedBytes)}");
        return chunk;
    }
}
