using Keva.Api;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;
using Keva.Node.Recovery.Following;

namespace Keva.Cli.Commands.Backups.Fetching;

/// <summary>
/// The backup files of one member, over HTTP. Any node relays them. If the member or the asked node has a release before 1.3, the member
/// itself must be asked.
/// </summary>
internal sealed class MemberFiles
{
    private const int BadRequest = 400;
    private const int NotFound = 404;
    private const int NoDirectory = 412;
    private const int NotImplemented = 501;
    private const int Unavailable = 503;
    private const int MaxListBytes = 64 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly string? clusterId;
    private readonly string address;
    private readonly Queue<Requester> ownAddresses = new();
    private readonly Requester withoutRetries;
    private Requester route;
    private bool isRelayed = true;

    public MemberFiles(NodeConnection connection, ClusterModel view, ClusterMemberModel member)
    {
        Name = member.Name;
        clusterId = view.ClusterId;
        address = member.HttpAddress;
        route = connection.ForCluster(Timeout);
        withoutRetries = connection.ForCluster(Timeout, asksOnce: true);

        // Behind a forwarded port, only the given address leads to the member.
        if (view.Node == member.Name)
        {
            ownAddresses.Enqueue(connection.RequesterFor(connection.Node.Url, Timeout));
        }

        if (connection.Node.ForMember(member.HttpAddress, member.Tls) is { } own)
        {
            ownAddresses.Enqueue(connection.RequesterFor(own.Url, Timeout));
        }
    }

    public string Name { get; }

    /// <summary>The nodes' reason for giving no list so far, such as a missing directory; null if they have named none.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Returns null if the member has no backup directory.</summary>
    /// <exception cref="IOException">The member cannot answer.</exception>
    /// <exception cref="KevaException">The token is refused.</exception>
    public Task<BackupFilesModel?> ListAsync(CancellationToken cancellation) =>
        TryRoutesAsync(() => ListOnceAsync(cancellation));

    /// <summary>Returns some of the bytes from the offset on; none if the member no longer has them.</summary>
    /// <exception cref="IOException">The member cannot answer.</exception>
    /// <exception cref="KevaException">The token is refused.</exception>
    public Task<ReadOnlyMemory<byte>> ReadAsync(string file, long offset, CancellationToken cancellation) =>
        TryRoutesAsync(() => ReadOnceAsync(file, offset, cancellation));

    /// <summary>Adds the reason for which no node relays the files, if there is one.</summary>
    public string Explain(string problem) => isRelayed
        ? problem
        : $"{problem}. Nodes before release 1.3 cannot relay files, so this command must reach {Name} itself, at {address}";

    private async Task<BackupFilesModel?> ListOnceAsync(CancellationToken cancellation)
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

    /// <summary>The retries may last longer than the caller waits, so a first attempt finds out why they are needed.</summary>
    private async Task<NodeAnswer> AskForListAsync(CancellationToken cancellation)
    {
        var request = RequestOf("/v1/backup/files?from=0", MaxListBytes);
        if (isRelayed)
        {
            try
            {
                return await withoutRetries.AskAsync(request, cancellation, NoDirectory);
            }
            catch (KevaException failure)
            {
                Refusal = failure.Status == Unavailable ? RequestFailure.ReasonOf(failure) : null;
            }
        }

        return await route.AskAsync(request, cancellation, NoDirectory);
    }

    /// <summary>A file's name contains its node and its cluster, and no other node gives that file.</summary>
    private async Task<ReadOnlyMemory<byte>> ReadOnceAsync(string file, long offset, CancellationToken cancellation)
    {
        var path = FormattableString.Invariant($"/v1/backup/files/{RequestText.Escape(file)}?offset={offset}");

        // Without a relay, a balancer may have chosen another node. That says nothing about the file.
        var answer = await route.AskAsync(RequestOf(path, BackupFiles.MaxChunkBytes), cancellation, expected: isRelayed ? NotFound : 0);
        return answer.Status == NotFound ? default : answer.Body;
    }

    private NodeRequest RequestOf(string path, int maxBytes)
    {
        // Release 1.2 refuses the parameter, so it never answers with its own files instead.
        var target = isRelayed ? $"{path}&node={RequestText.Escape(Name)}" : path;
        return new NodeRequest("backup", HttpMethod.Get, target) { MaxAnswerBytes = maxBytes };
    }

    private async Task<T> TryRoutesAsync<T>(Func<Task<T>> ask)
    {
        while (true)
        {
            try
            {
                return await ask();
            }
            catch (KevaException failure) when (failure.Code is not ("unauthenticated" or "forbidden"))
            {
                var lacksRelay = failure.Status is BadRequest or NotFound or NotImplemented;
                if (isRelayed && !lacksRelay)
                {
                    throw new IOException(RequestFailure.ReasonOf(failure), failure);
                }

                MoveToNextRoute(RequestFailure.ReasonOf(failure));
            }
            catch (IOException failure) when (!isRelayed)
            {
                MoveToNextRoute(failure.Message);
            }
        }
    }

    private void MoveToNextRoute(string problem)
    {
        isRelayed = false;
        if (!ownAddresses.TryDequeue(out var next))
        {
            throw new IOException(Explain(problem));
        }

        route = next;
    }
}
