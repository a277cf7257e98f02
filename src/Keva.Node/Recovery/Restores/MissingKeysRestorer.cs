using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Store.Commands;

namespace Keva.Node.Recovery.Restores;

/// <summary>
/// Writes the keys of a backup that the cluster lacks, as a client would. No key is overwritten, so the work can be repeated. A key that a
/// client has deleted since the backup returns, too.
/// </summary>
/// <param name="store">The whole key-value store.</param>
internal sealed class MissingKeysRestorer(IKeyStore store, SpaceDirectory directory, TimeProvider clock)
{
    private const int MaxWritesInFlight = 64;

    /// <param name="group">The space or part whose keys to write; null for all keys.</param>
    /// <param name="backup">The backup, read up to the end of its description.</param>
    /// <param name="caller">The name of the token, for the versions of the keys.</param>
    /// <exception cref="IOException">The backup is incomplete or damaged.</exception>
    public async Task<(MissingKeysModel? Counts, KevaFailure? Failure)> RestoreAsync(
        string? group, BackupReader backup, string? caller, CancellationToken cancellation)
    {
        if (group is not null && directory.Table.Named(group) is null)
        {
            return (null, SpaceOperations.NoSuchSpace);
        }

        var restored = 0L;
        var existing = 0L;
        while (await backup.ReadAsync(cancellation) is { } records)
        {
            foreach (var writes in CreationsOf(records, group).Chunk(MaxWritesInFlight))
            {
                var outcomes = await Task.WhenAll(writes.Select(write => store.WriteAsync(new WriteRequest(write) { Caller = caller })));
                if (outcomes.FirstOrDefault(outcome => outcome.Error is not null).Error is { } failure)
                {
                    return (null, new KevaFailure(KevaError.OutcomeUnknown, $"Some keys may be restored, but not all: {failure.Message}"));
                }

                var created = outcomes.Count(outcome => outcome.Transaction!.Succeeded);
                restored += created;
                existing += outcomes.Length - created;
            }
        }

        return (new MissingKeysModel(restored, existing), null);
    }

    private List<Transaction> CreationsOf(BackupRecords records, string? group)
    {
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var table = directory.Table;
        var creations = new List<Transaction>();
        foreach (var record in records)
        {
            if (record.IsOfUser && record.TimeToLiveAt(now) is { } left && (group is null || table.OwnerOf(record.Key).Name == group))
            {
                var key = record.Key.ToArray();
                var set = TransactionStep.Set(key, record.Value.ToArray()) with { TimeToLive = left };
                creations.Add(new Transaction([Condition.RevisionIs(key, 0)], [set], []));
            }
        }

        return creations;
    }
}
