using Keva.Api;
using Keva.Cli.Connection;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;
using Keva.Node.Backups.Copies;

namespace Keva.Cli.Commands.Backups.Fetching;

/// <summary>The backup files of one member, over HTTP. Any node relays them.</summary>
internal sealed class MemberFiles(NodeConnection connection, string? clusterId, string name)
{
    private const int NotFound = 404;
    private const int NoDirectory = 412;
    private const int Unavailable = 503;
    private const int MaxListBytes = 64 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly Requester cluster = connection.ForCluster(Timeout);
    private readonly Requester withoutRetries = connection.ForCluster(Timeout, asksOnce: true);

    public string Name => name;

    /// <summary>The nodes' reason for giving no list so far, such as a missing directory; null if they have named none.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Returns null if the member has no backup directory.</summary>
    /// <exception cref="IOException">The member cannot answer.</exception>
    /// <exception cref="KevaException">The token is refused.</exception>
    public async Task<BackupFilesModel?> ListAsync(CancellationToken cancellation)
    {
        var answer = await AskForListAsync(cancellation);
        if (answer.Status == NoDirectory)
        {
            return null;
        }

        var list = KevaJson.Read(answer.Body.Span, ApiJson.Default.BackupFilesModel);
        if (list.Node != Name || list.ClusterId != clusterId)
        {
            throw new IOException("another node has answered");
        }

        return list;
    }

    /// <summary>Returns some of the bytes from the offset on; none if the member no longer has them.</summary>
    /// <exception cref="IOException">The member cannot answer.</exception>
    /// <exception cref="KevaException">The token is refused.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(string file, long offset, CancellationToken cancellation)
    {
        // A file's name contains its node and its cluster, and no other node gives that file.
        var path = FormattableString.Invariant($"/v1/backup/files/{RequestText.Escape(file)}?offset={offset}");
        var answer = await AskAsync(RequestOf(path, BackupFiles.MaxChunkBytes), NotFound, cancellation);
        return answer.Status == NotFound ? default : answer.Body;
    }

    /// <summary>The retries may last longer than the caller waits, so a first attempt finds out why they are needed.</summary>
    private async Task<NodeAnswer> AskForListAsync(CancellationToken cancellation)
    {
        var request = RequestOf("/v1/backup/files?from=0", MaxListBytes);
        try
        {
            return await withoutRetries.AskAsync(request, cancellation, NoDirectory);
        }
        catch (KevaException failure)
        {
            Refusal = failure.Status == Unavailable ? RequestFailure.ReasonOf(failure) : null;
        }

        return await AskAsync(request, NoDirectory, cancellation);
    }

    private NodeRequest RequestOf(string path, int maxBytes) =>
        new("backup", HttpMethod.Get, $"{path}&node={RequestText.Escape(Name)}") { MaxAnswerBytes = maxBytes };

    private async Task<NodeAnswer> AskAsync(NodeRequest request, int expected, CancellationToken cancellation)
    {
        try
        {
            return await cluster.AskAsync(request, cancellation, expected);
        }
        catch (KevaException failure) when (failure.Code is not ("unauthenticated" or "forbidden"))
        {
            throw new IOException(RequestFailure.ReasonOf(failure), failure);
        }
    }
}
