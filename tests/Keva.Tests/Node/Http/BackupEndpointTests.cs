using System.Net;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Gateway;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Http.Routes.Placement;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Tests.Node.Backups.Files;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Http;

public sealed class BackupEndpointTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    private readonly ScriptedKeyValueService service = new();

    [Fact]
    public async Task The_backup_route_streams_the_snapshot_and_closes_it()
    {
        var snapshot = new ScriptedSnapshot();
        await using var gateway = await StartAsync(_ => Task.FromResult(new BackupOpening(snapshot, null)));
        using var response = await gateway.Client.GetAsync("/v1/backup");

        Assert.Equal("7", Assert.Single(response.Headers.GetValues("Keva-Revision")));
        Assert.Equal(SampleBackup.Kept.Length, (await SampleBackup.ReadAsync(await response.Content.ReadAsByteArrayAsync())).Count);
        await snapshot.Closed.Task.WaitAsync(Deadline);
    }

    [Fact]
    public async Task A_second_concurrent_backup_gets_429()
    {
        var opening = new TaskCompletionSource<BackupOpening>();
        var asked = new TaskCompletionSource();
        await using var gateway = await StartAsync(_ =>
        {
            asked.TrySetResult();
            return opening.Task;
        });
        var first = gateway.Client.GetAsync("/v1/backup");
        await asked.Task.WaitAsync(Deadline);

        using var refused = await gateway.Client.GetAsync("/v1/backup");
        Assert.Equal(HttpStatusCode.TooManyRequests, refused.StatusCode);

        opening.SetResult(new BackupOpening(new ScriptedSnapshot(), null));
        Assert.True((await first).IsSuccessStatusCode);
        using var next = await gateway.Client.GetAsync("/v1/backup");
        Assert.True(next.IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_backup_without_a_leader_gets_503_with_its_error_code()
    {
        await using var gateway = await StartAsync(_ =>
            Task.FromResult(new BackupOpening(null, new KevaFailure(KevaError.NoLeader, "no leader"))));
        using var response = await gateway.Client.GetAsync("/v1/backup");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains("no_leader", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_download_fails_if_the_snapshot_breaks_off()
    {
        await using var gateway = await StartAsync(_ => Task.FromResult(new BackupOpening(new ScriptedSnapshot { Breaks = true }, null)));
        await Assert.ThrowsAsync<HttpRequestException>(() => gateway.Client.GetByteArrayAsync("/v1/backup"));
    }

    private Task<TestGateway> StartAsync(Func<CancellationToken, Task<BackupOpening>> open) =>
        TestGateway.StartAsync(
            moreRoutes: [new BackupEndpoint((_, stop) => open(stop), new(), service, TimeProvider.System, NullLogger.Instance).Route]);

    /// <summary>The sample, a record at a time.</summary>
    private sealed class ScriptedSnapshot : ICheckpointSnapshot
    {
        private readonly CheckpointRecord[] records = [.. SampleBackup.State().From(default).Select(CheckpointRecords.From)];

        public bool Breaks { get; init; }

        public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CheckpointMetadata Metadata { get; } = new(
            new EntryId(new LogIndex(9), new Term(1)), Revision: 7, StateHash: 0, ClusterConfiguration.Empty);

        public long RecordCount => records.Length;

        public void Read(long chunkNumber, Action<ChunkReading> completed) => completed(Breaks && chunkNumber == 1
            ? new ChunkReading(null, new StorageProblem(StorageProblemKind.Closed, "replaced"))
            : new ChunkReading(new CheckpointChunk(chunkNumber, [records[chunkNumber]], chunkNumber + 1 == records.Length), null));

        public void Dispose() => Closed.TrySetResult();
    }
}
