using System.Collections.Frozen;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Store;

namespace Keva.Node.Services.Access;

/// <summary>The cluster's tokens at one moment.</summary>
/// <param name="AreRequired">Whether requests need a token. Once the first token exists, this stays true forever.</param>
/// <param name="ByHash">The valid tokens, by the hash of their secret.</param>
/// <param name="Anonymous">The rights of requests without a token; null if such requests may do nothing.</param>
/// <param name="MarkRevision">
/// The revision of the record that exists once the cluster requires tokens; 0 if it does not exist yet.
/// </param>
internal sealed record Tokens(bool AreRequired, FrozenDictionary<string, AccessToken> ByHash, AccessToken? Anonymous, long MarkRevision)
{
    /// <summary>
    /// Whether a majority of the cluster has confirmed these tokens since the node started. If not, they come from the node's disk, and the
    /// cluster may have changed them meanwhile.
    /// </summary>
    public bool AreConfirmed { get; init; }

    /// <summary>Whether the cluster has never had a token. The marker record outlives all tokens, and is part of every backup.</summary>
    public bool AwaitFirstToken => AreConfirmed && MarkRevision == 0 && ByHash.Count == 0;

    public bool HasAdmin => ByHash.Values.Any(token => token.Rights.IsAdmin);

    public AccessToken? WithSecret(string secret) => ByHash.GetValueOrDefault(TokenSecret.HashOf(secret));

    public AccessToken? Named(string name) => ByHash.Values.FirstOrDefault(token => token.Name == name);
}

/// <summary>
/// Keeps an up-to-date list of the cluster's tokens by watching their records in the store. After a restart, the list comes from the node's
/// disk until the node has heard from the cluster. So a node that restarts while the other nodes are down still recognizes the same clients
/// as before.
/// </summary>
internal sealed class TokenRegistry : IAsyncDisposable
{
    /// <summary>How long to wait before reading the tokens again if the node belongs to no cluster or cannot read its store.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly IKeyStore store;
    private readonly IAccessState state;
    private readonly TimeProvider clock;
    private readonly CancellationTokenSource stopping = new();
    private readonly TaskCompletionSource known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task following;
    private readonly Lock gate = new();
    private volatile Tokens current;
    private volatile bool isLoaded;
    private long publishedRevision;

    /// <param name="store">The store, without any check of rights.</param>
    /// <param name="state">What the node remembers across a restart.</param>
    /// <param name="isClosed">Whether requests need a token even before the first token exists.</param>
    public TokenRegistry(IKeyStore store, IAccessState state, TimeProvider clock, bool isClosed = false)
    {
        this.store = store;
        this.state = state;
        this.clock = clock;
        IsClosed = isClosed;
        var areRequired = isClosed || state.AreTokensRequired;
        current = new Tokens(
            areRequired, FrozenDictionary<string, AccessToken>.Empty, areRequired ? null : UnlimitedAnonymous(), MarkRevision: 0);
        following = FollowAsync();
    }

    public Tokens Current => current;

    /// <summary>Whether requests need a token even before the first token exists.</summary>
    public bool IsClosed { get; }

    /// <summary>Whether the cluster has confirmed its tokens since the node started.</summary>
    public bool IsKnown => current.AreConfirmed;

    /// <summary>Whether the node has read the tokens on its own disk.</summary>
    public bool IsLoaded => isLoaded;

    /// <summary>The hash of the operator's secret; empty if there is none.</summary>
    public string BootstrapHash { get; init; } = "";

    /// <summary>Whether this is the operator's secret. It counts only while <see cref="Tokens.AwaitFirstToken"/> is true.</summary>
    public bool IsOperatorSecret(string? secret) => secret is not null && TokenSecret.AreEqual(TokenSecret.HashOf(secret), BootstrapHash);

    /// <summary>
    /// Waits until the cluster has confirmed its tokens. Returns false if that takes longer than <paramref name="timeout"/>.
    /// </summary>
    public async Task<bool> WaitAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            await known.Task.WaitAsync(timeout, clock, cancellation);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>
    /// Reads the tokens again after a request to this node changed them, so that the client's next request already sees the change.
    /// </summary>
    public async Task RefreshAsync() => await ListAsync(ReadConsistency.Stale);

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.Dispose();
    }

    private static AccessToken UnlimitedAnonymous() => AccessToken.Anonymous(AccessRights.Unlimited, default, createdBy: null);

    private async Task FollowAsync()
    {
        await Task.Yield();
        while (!stopping.IsCancellationRequested)
        {
            // Read the node's own copy of the tokens first. That copy is enough to admit requests for the node's own status. It is also the
            // only copy available while the cluster has no majority. The tokens count as confirmed only after a linearizable read.
            var own = await ListAsync(ReadConsistency.Stale);
            if ((own is null || IsKnown ? own : await ListAsync(ReadConsistency.Linearizable)) is { } revision)
            {
                await WaitForChangeAsync(revision);
            }
            else
            {
                await Task.Delay(RetryInterval, clock, stopping.Token);
            }
        }
    }

    /// <returns>The revision up to which the list of tokens is now known to be current; null if the tokens could not be read.</returns>
    private async Task<long?> ListAsync(ReadConsistency consistency)
    {
        var found = new List<ListedKey>();
        var range = new KeyRange { Prefix = SystemKeys.Tokens, WithValues = true };
        ListOutcome page;
        long? revision = null;
        do
        {
            // Stop waiting when the node stops, because the store may then never answer.
            page = await store.ListAsync(range, consistency).WaitAsync(stopping.Token);
            if (page.Error is not null)
            {
                return null;
            }

            // Each page shows the store at a different moment, so a token on the first page may have been revoked before the last page was
            // read. So return the revision of the first page: the caller watches for changes after that revision.
            revision ??= page.StoreRevision;
            found.AddRange(page.Keys);
            range = range with { After = page.Next ?? default };
        }
        while (page.Next is not null);
        isLoaded = true;
        lock (gate)
        {
            var areConfirmed = IsKnown || consistency == ReadConsistency.Linearizable;
            if (revision >= publishedRevision && (areConfirmed || revision >= state.TokenEndedAt))
            {
                publishedRevision = revision.Value;
                Publish(found, areConfirmed, page.StoreRevision);
                if (areConfirmed)
                {
                    known.TrySetResult();
                }
            }
        }

        return revision;
    }

    /// <param name="records">The records of all tokens.</param>
    /// <param name="areConfirmed">Whether a majority has confirmed the records.</param>
    /// <param name="end">The revision of the store when the last record was read.</param>
    private void Publish(List<ListedKey> records, bool areConfirmed, long end)
    {
        var before = current;
        var tokens = new Dictionary<string, AccessToken>(StringComparer.Ordinal);
        AccessToken? anonymous = null;
        foreach (var record in records)
        {
            if (AccessToken.Read(record) is not { } token)
            {
                continue;
            }

            if (token.IsAnonymous)
            {
                anonymous = token;
            }
            else
            {
                // Reuse the existing AccessToken. Open streams watch its CancellationToken (Revoked), so that they end when the access
                // token is revoked.
                tokens[token.Hash] = before.ByHash.TryGetValue(token.Hash, out var same) && same.Name == token.Name
                    ? same with { ExpiresAt = token.ExpiresAt }
                    : token;
            }
        }

        if (records.Count > 0)
        {
            state.MarkTokensRequired();
        }

        // The marker record, which exists once the cluster requires tokens, is stored like a token with an empty name. So it sorts first.
        var markRevision = records is [var first, ..] && first.Key.Length == SystemKeys.Tokens.Length ? first.ModRevision : 0;
        var areRequired = IsClosed || records.Count > 0 || (!areConfirmed && state.AreTokensRequired);
        anonymous = ReplaceAnonymous(before.Anonymous, areRequired ? anonymous : before.Anonymous ?? UnlimitedAnonymous());
        current = new Tokens(areRequired, tokens.ToFrozenDictionary(StringComparer.Ordinal), anonymous, markRevision)
        {
            AreConfirmed = areConfirmed,
        };
        var ended = before.ByHash.Where(pair => !tokens.ContainsKey(pair.Key)).Select(pair => pair.Value).ToList();
        if (ended.Count > 0)
        {
            ended.ForEach(token => token.Revoke());
            state.RecordTokenEnded(end);
        }
    }

    /// <summary>
    /// Replaces the rights of requests without a token. Streams that were opened without a token stay open, unless a right was taken away.
    /// </summary>
    private static AccessToken? ReplaceAnonymous(AccessToken? former, AccessToken? next)
    {
        if (former is not null && next?.Rights.ContainsAll(former.Rights) == true)
        {
            return former with { Rights = next.Rights, CreatedAt = next.CreatedAt, CreatedBy = next.CreatedBy };
        }

        former?.Revoke();
        return next;
    }

    private async Task WaitForChangeAsync(long revision)
    {
        using var watch = await store.WatchAsync(SystemKeys.Tokens, revision, stopping.Token);
        if (watch.Error is { Error: not KevaError.Compacted })
        {
            await Task.Delay(RetryInterval, clock, stopping.Token);
            return;
        }

        var hasChanged = watch.Error is not null || watch.Missed.Changes.Count > 0;
        while (!hasChanged && await watch.Changes.WaitToReadAsync(stopping.Token))
        {
            while (watch.Changes.TryRead(out var next))
            {
                hasChanged |= next.Changes.Count > 0;
            }
        }
    }
}

/// <summary>What a node remembers about tokens while it is stopped.</summary>
internal interface IAccessState
{
    /// <summary>Whether the cluster required tokens when the node last heard from it.</summary>
    bool AreTokensRequired { get; }

    /// <summary>
    /// Whether an operator has asked for permission to create another admin token, by placing a file in the working directory.
    /// </summary>
    bool IsBootstrapRequested { get; }

    void MarkTokensRequired();

    /// <summary>
    /// The store's revision when this node last noticed that a token had expired or been revoked; 0 if that never happened. A copy of the
    /// store from before this revision may still contain that token.
    /// </summary>
    long TokenEndedAt { get; }

    void RecordTokenEnded(long revision);

    /// <summary>
    /// Whether the text is the bootstrap secret. Only users who can read the node's data can read the file with this secret.
    /// </summary>
    bool IsBootstrapSecret(string text);

    /// <summary>
    /// Returns <see cref="IsBootstrapRequested"/>, and resets it, because the operator's permission holds for one admin token only.
    /// </summary>
    bool TryTakeBootstrapRequest();

    /// <summary>Undoes <see cref="TryTakeBootstrapRequest"/>, because the operator has not received a token.</summary>
    void RestoreBootstrapRequest();
}
