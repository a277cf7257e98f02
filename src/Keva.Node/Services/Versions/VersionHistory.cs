using System.Globalization;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Versions;

namespace Keva.Node.Services.Versions;

/// <summary>Shows the versions of keys to a client that may read these keys, and returns a key to one of its versions.</summary>
/// <param name="keys">The store with the client's rights.</param>
/// <param name="unguarded">The store without any check of rights.</param>
/// <param name="token">Null if the client has all rights.</param>
internal sealed class VersionHistory(IKeyStore keys, IKeyStore unguarded, AccessToken? token, Func<VersionRules> rules)
{
    private const int MaxPageBytes = 4 << 20;

    private static readonly Comparer<KeyVersion> NewestFirst = Comparer<KeyVersion>.Create(CompareNewestFirst);

    private static readonly KevaFailure NotVersioned = new(
        KevaError.NotVersioned,
        "The cluster keeps no versions here. To keep them from now on, an admin runs: keva kv versions keep PREFIX. "
        + "The backups may have earlier values: see keva backup history.");

    private static readonly KevaFailure HasChanged = new(KevaError.PreconditionFailed, "The key has changed meanwhile; nothing was done.");

    private static readonly KevaFailure HasExpired = new(
        KevaError.BadRequest,
        "The key has expired, and would come back without an expiry; nothing was done. "
        + "If you want that, name one of its versions with 'to'. 'keva kv history' lists them.");

    public Task<HistoryPage> ReadAsync(HistoryQuery query) => query.IsPrefix ? ReadPrefixAsync(query) : ReadKeyAsync(query);

    /// <summary>
    /// Writes the value of a version again, or deletes the key if the version is a deletion. An existing key keeps its lifetime.
    /// </summary>
    /// <param name="revision">The revision of the version, or <see cref="HistoryQuery.Previous"/>.</param>
    /// <param name="isExpected">Whether the key may be changed if it has this history.</param>
    public async Task<(KeyVersion? Target, WriteOutcome Outcome)> RevertAsync(
        ReadOnlyMemory<byte> key, long revision, Func<HistoryPage, bool> isExpected, WriteRouting routing)
    {
        var page = await ReadKeyAsync(new HistoryQuery(key, IsPrefix: false) { Revision = revision });
        if (page.Error is not null)
        {
            return (null, WriteOutcome.Failed(page.Error));
        }

        if (!isExpected(page))
        {
            return (null, WriteOutcome.Failed(HasChanged));
        }

        var target = page.Versions.Count == 1 ? page.Versions[0] : null;
        if (Validate(target, revision) is { } refusal)
        {
            return (null, WriteOutcome.Failed(refusal));
        }

        var step = target!.Kind == KeyChangeKind.Set
            ? TransactionStep.Set(key, target.Value) with { KeepsLifetime = page.Current != 0 }
            : TransactionStep.Delete(key);
        var outcome = await keys.TransactAsync(new Transaction([Condition.RevisionIs(key, page.Current)], [step], []), routing);
        if (outcome is { Error: null, Transaction.Succeeded: false })
        {
            return (target, WriteOutcome.Failed(HasChanged));
        }

        return (target, outcome);
    }

    private static int CompareNewestFirst(KeyVersion one, KeyVersion other)
    {
        if (one.Revision != other.Revision)
        {
            return other.Revision.CompareTo(one.Revision);
        }

        return one.Key.Span.SequenceCompareTo(other.Key.Span);
    }

    private static KevaFailure? Validate(KeyVersion? target, long revision)
    {
        if (target is null && revision == HistoryQuery.Previous)
        {
            return new KevaFailure(KevaError.NotFound, "No earlier value of the key is kept; nothing was done.");
        }

        if (target is null)
        {
            return new KevaFailure(
                KevaError.NotFound,
                string.Create(CultureInfo.InvariantCulture, $"The key has no version with revision {revision}; nothing was done."));
        }

        if (target.LacksValue)
        {
            return new KevaFailure(KevaError.NotFound, "The value of that version was too large to keep; nothing was done.");
        }

        return null;
    }

    private static HistoryPage PageOf(IEnumerable<KeyVersion> sorted, HistoryQuery query, long storeRevision)
    {
        var versions = new List<KeyVersion>();
        var bytes = 0L;
        var hasMore = false;
        foreach (var version in sorted)
        {
            bytes += version.Key.Length + version.Value.Length;
            if (versions.Count == query.Limit || (bytes > MaxPageBytes && versions.Count > 0))
            {
                hasMore = true;
                break;
            }

            versions.Add(version);
        }

        return new HistoryPage(null) { Versions = versions, HasMore = hasMore, StoreRevision = storeRevision };
    }

    private static bool HasValue(KeyVersion version, ReadOnlyMemory<byte> value) =>
        version is { Kind: KeyChangeKind.Set, LacksValue: false } && version.Value.Span.SequenceEqual(value.Span);

    private static bool IsOnPage(KeyVersion version, HistoryQuery query) =>
        query.After is null || NewestFirst.Compare(version, query.After) > 0;

    /// <summary>
    /// Finds the version to which a revert returns: the last value that differs from the present one. Only if the key has no other value,
    /// and was created with the present one, that version is a deletion.
    /// </summary>
    private async Task<(KeyVersion? Version, KevaFailure? Error)> FindPreviousAsync(List<KeyVersion> newestFirst, ReadOutcome read)
    {
        if (!read.Found)
        {
            return (newestFirst.Find(version => version.Kind == KeyChangeKind.Set), null);
        }

        // A deployment may have deleted the key, and written the present value, several times.
        var earlier = newestFirst.FindAll(version => version.Revision < read.ModRevision && !HasValue(version, read.Value));
        if (earlier.Count > 0)
        {
            return (earlier.Find(version => version.Kind == KeyChangeKind.Set) ?? earlier[0], null);
        }

        // Without an author and a time, a version only stands in for a write that the rule has not seen.
        var oldest = newestFirst[^1];
        if (oldest is { Author: null, Time: 0 })
        {
            return (null, null);
        }

        var page = await unguarded.ListAsync(new KeyRange { Prefix = oldest.Key, Limit = 1 }, ReadConsistency.Stale);
        var isCreation = page.Keys.Any(key => key.Key.Span.SequenceEqual(oldest.Key.Span) && key.CreateRevision == oldest.Revision);
        return (isCreation ? new KeyVersion(oldest.Key, oldest.Revision - 1, KeyChangeKind.Deleted) : null, page.Error);
    }

    private async Task<HistoryPage> ReadKeyAsync(HistoryQuery query)
    {
        var read = await keys.GetAsync(query.Key, query.Consistency);
        if (read.Error is not null)
        {
            return new HistoryPage(read.Error);
        }

        if (rules().Find(query.Key.Span) is null)
        {
            return new HistoryPage(NotVersioned);
        }

        var all = new List<KeyVersion>();
        var failure = await VersionScan.RunAsync(unguarded, VersionKeys.OfKey(query.Key.Span), (version, _) => all.Add(version));
        if (failure is not null)
        {
            return new HistoryPage(failure);
        }

        all.RemoveAll(version => version.Revision > read.StoreRevision);

        // A value has no version if it is older than its rule, or if the version was pushed out.
        if (read.Found && !all.Exists(version => version.Revision == read.ModRevision))
        {
            all.Add(new KeyVersion(query.Key, read.ModRevision, KeyChangeKind.Set) { Value = read.Value });
        }

        all.Sort(NewestFirst);
        var isDeleted = !read.Found && all.Count > 0 && all[0].Kind != KeyChangeKind.Set;
        if (query.Revision == HistoryQuery.Previous && isDeleted && all[0].Kind == KeyChangeKind.Ended)
        {
            return new HistoryPage(HasExpired);
        }

        var (previous, error) = await FindPreviousAsync(all, read);
        if (error is not null)
        {
            return new HistoryPage(error);
        }

        // The state before a key's creation is no version of the list, but a caller can ask for it.
        var chosen = all.Where(version => query.Revision == 0 || version.Revision == query.Revision);
        if (previous is not null && query.Revision != 0 && (query.Revision == HistoryQuery.Previous || query.Revision == previous.Revision))
        {
            chosen = [previous];
        }

        return PageOf(chosen.Where(version => IsOnPage(version, query)), query, read.StoreRevision) with
        {
            Current = read.Found ? read.ModRevision : 0,
            Previous = previous?.Revision,
            DeletedAt = isDeleted ? all[0].Revision : null,
        };
    }

    private async Task<HistoryPage> ReadPrefixAsync(HistoryQuery query)
    {
        if (token is not null && MissingRight.ForPrefix(token, query.Key.Span, isWrite: false) is { } refusal)
        {
            return new HistoryPage(refusal);
        }

        var read = await unguarded.GetAsync(SystemKeys.VersionRules, query.Consistency);
        if (read.Error is not null)
        {
            return new HistoryPage(read.Error);
        }

        if (!rules().Overlapping(query.Key).Any())
        {
            return new HistoryPage(NotVersioned);
        }

        // No key is empty, so the first page begins with all versions of the revision that was read.
        var after = query.After is { } last && last.Revision <= read.StoreRevision
            ? VersionKeys.Of(last.Key.Span, last.Revision)
            : VersionKeys.Of([], read.StoreRevision);
        var range = new KeyRange { Prefix = VersionKeys.OfPrefix(query.Key.Span), ListsVersions = true, OnlyDeleted = query.OnlyDeleted };
        var versions = new List<KeyVersion>();
        var bytes = 0L;
        ReadOnlyMemory<byte>? next = after;

        // One version beyond the page shows that there are more.
        while (next is not null && versions.Count <= query.Limit && (bytes <= MaxPageBytes || versions.Count == 1))
        {
            var rest = range with { After = next.Value, Limit = query.Limit + 1 - versions.Count };
            var page = await unguarded.ListAsync(rest, ReadConsistency.Stale);
            if (page.Error is not null)
            {
                return new HistoryPage(page.Error);
            }

            foreach (var record in page.Keys)
            {
                var version = KeyVersion.From(record.Key.Span, record.Value)!;
                versions.Add(version);
                bytes += version.Key.Length + version.Value.Length;
            }

            next = page.Next;
        }

        return PageOf(versions, query, read.StoreRevision);
    }
}
