using System.Text.Json;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;
using Keva.Node.Backups.Copies;

namespace Keva.Cli.Commands.Following;

/// <summary>The backup files of the node at one address, over HTTP.</summary>
internal sealed class RemoteBackupFiles(NodeConnection connection, Uri url) : IBackupFiles
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Requester node = connection.RequesterFor(url, Timeout);

    public Uri Url => url;

    public async Task<BackupFilesModel> ListAsync(long from, CancellationToken cancellation)
    {
        try
        {
            var request = new NodeRequest("backup", HttpMethod.Get, FormattableString.Invariant($"/v1/backup/files?from={from}"));
            return KevaJson.Read((await node.AskAsync(request, cancellation)).Body.Span, ApiJson.Default.BackupFilesModel);
        }
        catch (KevaException failure)
        {
            throw Explain(failure);
        }
    }

    public async Task<int?> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var count = 0;
        try
        {
            var path = FormattableString.Invariant($"/v1/backup/files/{name}?offset={offset}");
            using var response = await node.OpenAsync(new NodeRequest("backup", HttpMethod.Get, path), cancellation);
            limit.CancelAfter(Timeout);
            await using var content = await response.Content.ReadAsStreamAsync(limit.Token);
            while (count < buffer.Length)
            {
                var read = await content.ReadAsync(buffer[count..], limit.Token);
                if (read == 0)
                {
                    break;
                }

                count += read;
            }

            return count;
        }
        catch (KevaException failure)
        {
            if (failure.Code == "not_found")
            {
                return null;
            }

            throw Explain(failure);
        }
        catch (OperationCanceledException timeout) when (!cancellation.IsCancellationRequested)
        {
            // On a slow link, a part of the answer is progress, too.
            if (count > 0)
            {
                return count;
            }

            throw new IOException($"the node has sent nothing of {name}", timeout);
        }
    }

    /// <exception cref="IOException">The cluster has not taken the report.</exception>
    public async Task ReportAsync(string follower, FollowerReportModel report, CancellationToken cancellation)
    {
        try
        {
            var body = JsonSerializer.SerializeToUtf8Bytes(report, ApiJson.Default.FollowerReportModel);
            var request = new NodeRequest("backup", HttpMethod.Put, $"/v1/backup/reports/{follower}") { Body = body, IsJson = true };
            await node.AskAsync(request, cancellation);
        }
        catch (KevaException failure)
        {
            throw new IOException(RequestFailure.ReasonOf(failure), failure);
        }
    }

    private IOException Explain(KevaException failure) => new(
        failure.Code == KevaException.NoAnswer ? RequestFailure.ReasonOf(failure) : RequestFailure.Explain(failure, connection.Node),
        failure);
}
