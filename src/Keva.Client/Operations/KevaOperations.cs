using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Keva.Api;
using Keva.Client.Json;
using Keva.Client.Requests;
using Keva.Client.Watching;

namespace Keva.Client.Operations;

/// <summary>
/// The operations that administrators need. If the cluster requires tokens, the caller's token needs the right <c>admin</c> to take backups
/// and to manage tokens. All other operations need the right <c>operate</c>.
/// </summary>
public sealed class KevaOperations
{
    private const int NotFound = 404;
    private const string VersionsPath = "/v1/versions";
    private const string SpacesPath = "/v1/spaces";

    /// <summary>
    /// How long a node may take before it begins to send a backup. The node must first bring its data on disk up to date.
    /// </summary>
    internal static readonly TimeSpan BackupTimeout = TimeSpan.FromMinutes(6);

    /// <summary>
    /// The timeout for a change of members or spaces, which involves several nodes. It also limits how long a node may pause while it sends
    /// a backup.
    /// </summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(30);

    private readonly Requester requester;

    internal KevaOperations(Requester requester) => this.requester = requester;

    /// <summary>Returns the cluster as a node sees it. This also works without a leader.</summary>
    public async Task<KevaCluster> GetClusterAsync(CancellationToken cancellationToken = default) =>
        (await GetAsync("cluster", "/v1/cluster", ApiJson.Default.ClusterModel, cancellationToken).ConfigureAwait(false)).ToPublic();

    /// <summary>Returns the smallest <c>store.max-bytes</c> among the members; null if the node knows none.</summary>
    internal async Task<long?> ReadStoreLimitAsync(CancellationToken cancellation) =>
        (await GetAsync("cluster", "/v1/cluster", ApiJson.Default.ClusterModel, cancellation).ConfigureAwait(false))
            .Members.Min(static member => member.MaxBytes);

    /// <summary>Returns the events of the cluster as they happen. The watch continues even if nodes fail.</summary>
    /// <param name="since">
    /// The id of the last event that the caller knows; 0 for all stored events. If this is null, the watch begins now.
    /// </param>
    /// <param name="cancellationToken">Ends the watch.</param>
    public async IAsyncEnumerable<KevaClusterEvent> WatchEventsAsync(
        long? since = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var reader = new EventReader(requester, since);
        await using (reader.ConfigureAwait(false))
        {
            while (true)
            {
                yield return await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns the participants in the gossip protocol, including their tags.</summary>
    public async Task<IReadOnlyList<KevaGossipMember>> GetGossipMembersAsync(CancellationToken cancellationToken = default) =>
        (await GetAsync("gossip", "/v1/members", ApiJson.Default.GossipMembersModel, cancellationToken).ConfigureAwait(false)).ToPublic();

    /// <summary>Returns the problems that a node has noticed and that an operator should look at.</summary>
    public async Task<IReadOnlyList<KevaWarning>> GetWarningsAsync(CancellationToken cancellationToken = default) =>
        (await GetAsync("warnings", "/v1/warnings", ApiJson.Default.WarningsModel, cancellationToken).ConfigureAwait(false)).ToPublic();

    /// <summary>Makes the node at this address leave the cluster and stop. The client sends the request only to that node.</summary>
    /// <param name="address">The URL of the node.</param>
    /// <param name="force">
    /// Whether the node leaves even if the remaining voters could not survive a failure. If this is false, the cluster refuses such a
    /// change with <c>quorum_at_risk</c>.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task LeaveAsync(string address, bool force = false, CancellationToken cancellationToken = default) =>
        await ChangeAsync(requester.ForNodes(NodeAddresses.Read(address)), "leave", null, force, cancellationToken).ConfigureAwait(false);

    /// <summary>Removes a member from the cluster. If the member is running, it stops.</summary>
    /// <param name="member">The name of the member.</param>
    /// <param name="force">
    /// Whether to remove the member even if the remaining voters could not survive a failure. If this is false, the cluster refuses such a
    /// change with <c>quorum_at_risk</c>.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>Whether there was such a member.</returns>
    public Task<bool> RemoveAsync(string member, bool force = false, CancellationToken cancellationToken = default) =>
        ChangeAsync(requester, "remove", member, force, cancellationToken);

    /// <summary>Removes a member that has failed. The cluster refuses this if the member still answers (<c>member_is_up</c>).</summary>
    /// <inheritdoc cref="RemoveAsync"/>
    public Task<bool> DownAsync(string member, bool force = false, CancellationToken cancellationToken = default) =>
        ChangeAsync(requester, "down", member, force, cancellationToken);

    /// <summary>Begins to hand over the leadership, and returns without waiting for the new leader.</summary>
    /// <param name="member">The name of the next leader; null for the member whose log is most up to date.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>Whether there is such a member.</returns>
    public Task<bool> TransferLeadershipAsync(string? member = null, CancellationToken cancellationToken = default) =>
        ChangeAsync(requester, "transfer", member, force: false, cancellationToken);

    /// <summary>Returns the spaces that the token may see. A space is a key prefix with a Raft group of its own.</summary>
    public async Task<IReadOnlyList<KevaSpace>> GetSpacesAsync(CancellationToken cancellationToken = default) =>
        (await ListSpacesAsync(cancellationToken).ConfigureAwait(false)).ToPublic();

    /// <summary>Returns the spaces that the token may see, and the number of the other spaces.</summary>
    internal Task<SpacesModel> ListSpacesAsync(CancellationToken cancellation) =>
        GetAsync("spaces", SpacesPath, ApiJson.Default.SpacesModel, cancellation);

    /// <summary>Returns the space with exactly this prefix; null if there is none.</summary>
    public async Task<KevaSpace?> GetSpaceAsync(string prefix, CancellationToken cancellationToken = default) =>
        (await GetSpacesAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault(space => space.Prefix == prefix);

    /// <summary>
    /// Creates a space, which gives all keys with this prefix a Raft group of their own. Does nothing if the space exists already. A new
    /// space must be empty: if a key with this prefix exists, the call fails with <c>precondition_failed</c>. It also fails with that code
    /// if etcd's clients would lose the keys.
    /// </summary>
    /// <param name="prefix">The key prefix. It ends with a slash.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<KevaSpace> CreateSpaceAsync(string prefix, CancellationToken cancellationToken = default)
    {
        var answer = await requester.AskAsync(SpaceRequest("create", HttpMethod.Put, prefix), cancellationToken).ConfigureAwait(false);
        return KevaJson.Read(answer.Body.Span, ApiJson.Default.SpaceModel).ToPublic();
    }

    /// <summary>
    /// Begins to move a replica of a space, and returns without waiting for the move to finish. During the move,
    /// <see cref="KevaSpace.MovingTo"/> is not null.
    /// </summary>
    /// <param name="prefix">The prefix of the space.</param>
    /// <param name="from">The name of the node that gives up its replica.</param>
    /// <param name="to">The name of the node that gets the replica.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The space; null if there is none.</returns>
    public async Task<KevaSpace?> MoveSpaceAsync(string prefix, string from, string to, CancellationToken cancellationToken = default)
    {
        var body = KevaJson.Write(new SpaceChangeRequest(new ReplicaMoveRequest(from, to)), ApiJson.Default.SpaceChangeRequest);
        var request = SpaceRequest("move", HttpMethod.Post, prefix) with { Body = body, IsJson = true };
        var answer = await requester.AskAsync(request, cancellationToken, expected: NotFound).ConfigureAwait(false);
        return answer.Status == NotFound ? null : KevaJson.Read(answer.Body.Span, ApiJson.Default.SpaceModel).ToPublic();
    }

    /// <summary>Deletes a space with all its keys.</summary>
    /// <param name="prefix">The prefix of the space.</param>
    /// <param name="force">
    /// Whether to delete the space even if it has permanently lost a majority of its nodes and is therefore unavailable.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>Whether there was such a space.</returns>
    public async Task<bool> DeleteSpaceAsync(string prefix, bool force = false, CancellationToken cancellationToken = default)
    {
        var request = SpaceRequest("delete", HttpMethod.Delete, prefix);
        request = force ? request with { Path = request.Path + "?force=true" } : request;
        return (await requester.AskAsync(request, cancellationToken, expected: NotFound).ConfigureAwait(false)).Status != NotFound;
    }

    /// <summary>Returns the rules that make the cluster keep versions of keys.</summary>
    public async Task<IReadOnlyList<KevaVersionRule>> GetVersionRulesAsync(CancellationToken cancellationToken = default)
    {
        var listed = await AskAboutVersionsAsync(HttpMethod.Get, "", body: null, ApiJson.Default.VersionRulesModel, cancellationToken)
            .ConfigureAwait(false);
        return [.. listed.Rules.Select(ToPublic)];
    }

    /// <summary>Makes the cluster keep the last versions of all keys with a prefix, or changes the limits of that rule.</summary>
    /// <param name="prefix">The beginning of the keys.</param>
    /// <param name="count">How many versions each key keeps, from 2 to 100. Null means 10 for a new rule, and otherwise no change.</param>
    /// <param name="maxBytes">The budget, from 64 KiB to 64 MiB. Null means 8 MiB for a new rule, and otherwise no change.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<KevaVersionRule> KeepVersionsAsync(
        string prefix, int? count = null, long? maxBytes = null, CancellationToken cancellationToken = default)
    {
        var body = KevaJson.Write(new KeepVersionsRequest(prefix, count, maxBytes), ApiJson.Default.KeepVersionsRequest);
        var type = ApiJson.Default.VersionRuleModel;
        return ToPublic(await AskAboutVersionsAsync(HttpMethod.Put, "", body, type, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Removes the rule with this prefix, and all its versions. The keys stay.</summary>
    /// <returns>Whether there was such a rule.</returns>
    public async Task<bool> DropVersionsAsync(string prefix, CancellationToken cancellationToken = default)
    {
        var request = new NodeRequest("versions", HttpMethod.Delete, $"{VersionsPath}?prefix={RequestText.EscapePart(prefix)}");
        return (await requester.AskAsync(request, cancellationToken, expected: NotFound).ConfigureAwait(false)).Status != NotFound;
    }

    /// <summary>
    /// Removes all versions of a key. The key and its rule stay. Afterwards, no watch and no read of a past revision returns the earlier
    /// values. Backups still have them.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="isPrefix">Whether to remove the versions of all keys that begin with <paramref name="key"/>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>How many versions were removed.</returns>
    public async Task<int> PurgeVersionsAsync(string key, bool isPrefix = false, CancellationToken cancellationToken = default)
    {
        var body = KevaJson.Write(isPrefix ? new(Key: null, key) : new(key, Prefix: null), ApiJson.Default.PurgeVersionsRequest);
        var type = ApiJson.Default.PurgedVersionsModel;
        return (await AskAboutVersionsAsync(HttpMethod.Post, "/purge", body, type, cancellationToken).ConfigureAwait(false)).Purged;
    }

    /// <summary>Returns all tokens, without their secrets.</summary>
    public async Task<IReadOnlyList<KevaToken>> GetTokensAsync(CancellationToken cancellationToken = default) =>
        (await GetAsync("tokens", "/v1/tokens", ApiJson.Default.TokensModel, cancellationToken).ConfigureAwait(false)).ToPublic();

    /// <summary>Creates a token.</summary>
    /// <param name="name">The name of the token. If another token has this name, the call fails with <c>precondition_failed</c>.</param>
    /// <param name="allow">The rights of the token, such as <c>read:app/*</c>.</param>
    /// <param name="ttl">How long the token is valid; null if it never expires.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The secret of the token. Nobody can read it later.</returns>
    public async Task<string> CreateTokenAsync(
        string name, IReadOnlyCollection<string> allow, TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        var message = new TokenRequest(name, allow, ttl is { } time ? RequestText.FormatDuration(time) : null);
        var request = new NodeRequest("token.create", HttpMethod.Post, "/v1/tokens")
        {
            Body = KevaJson.Write(message, ApiJson.Default.TokenRequest),
            IsJson = true,
        };
        var answer = await requester.AskAsync(request, cancellationToken).ConfigureAwait(false);
        return KevaJson.Read(answer.Body.Span, ApiJson.Default.NewTokenModel).Token;
    }

    /// <summary>Revokes a token.</summary>
    /// <returns>Whether there was such a token.</returns>
    public async Task<bool> RevokeTokenAsync(string name, CancellationToken cancellationToken = default)
    {
        var request = new NodeRequest("token.revoke", HttpMethod.Delete, "/v1/tokens/" + RequestText.Escape(name));
        return (await requester.AskAsync(request, cancellationToken, expected: NotFound).ConfigureAwait(false)).Status != NotFound;
    }

    /// <summary>
    /// Returns the rights of anonymous requests, which carry no token. These rights apply when the cluster uses tokens. If the list is
    /// empty, the cluster refuses anonymous requests.
    /// </summary>
    public async Task<IReadOnlyList<string>> GetAnonymousRightsAsync(CancellationToken cancellationToken = default)
    {
        var message = await GetAsync("tokens", "/v1/tokens", ApiJson.Default.TokensModel, cancellationToken).ConfigureAwait(false);
        return message.Anonymous;
    }

    /// <summary>Sets the rights of requests without a token.</summary>
    /// <param name="allow">
    /// The rights, in the same form as the rights of a token. <c>admin</c> is not allowed. If the list is empty, the cluster refuses such
    /// requests.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task SetAnonymousRightsAsync(IReadOnlyCollection<string> allow, CancellationToken cancellationToken = default)
    {
        var body = KevaJson.Write(new AnonymousRightsRequest(allow), ApiJson.Default.AnonymousRightsRequest);
        var request = new NodeRequest("token.anonymous", HttpMethod.Patch, "/v1/tokens") { Body = body, IsJson = true };
        await requester.AskAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Writes a point-in-time backup of the whole store.</summary>
    /// <param name="destination">The stream to write to. If this method fails, the stream's content is not a valid backup.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <returns>The revision of the store in the backup.</returns>
    public async Task<long> BackupAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        using var response = await requester
            .OpenAsync(new NodeRequest("backup", HttpMethod.Get, "/v1/backup") { Wait = BackupTimeout }, cancellationToken)
            .ConfigureAwait(false);
        var source = new IdleTimeoutStream(
            await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false), LongWait, requester.Clock);
        await using (source.ConfigureAwait(false))
        {
            var buffer = new byte[81_920];
            while (await ReadAsync(source, buffer, cancellationToken).ConfigureAwait(false) is > 0 and var length)
            {
                await destination.WriteAsync(buffer.AsMemory(0, length), cancellationToken).ConfigureAwait(false);
            }
        }

        return long.Parse(response.Headers.GetValues("Keva-Revision").Single(), CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Reads part of the backup, and turns a read error into a KevaException. Errors from writing to the destination stream reach the
    /// caller unchanged.
    /// </summary>
    private static async ValueTask<int> ReadAsync(Stream source, byte[] buffer, CancellationToken cancellation)
    {
        try
        {
            return await source.ReadAsync(buffer, cancellation).ConfigureAwait(false);
        }
        catch (IOException exception)
        {
            throw new KevaException(KevaException.NoAnswer, $"The backup was interrupted: {exception.Message}", exception);
        }
    }

    private static KevaVersionRule ToPublic(VersionRuleModel rule) =>
        new(rule.Prefix, rule.Count, rule.MaxBytes, rule.Versions, rule.UsedBytes);

    private async Task<T> AskAboutVersionsAsync<T>(
        HttpMethod method, string path, byte[]? body, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        var request = new NodeRequest("versions", method, VersionsPath + path) { Body = body, IsJson = true };
        var answer = await requester.AskAsync(request, cancellation).ConfigureAwait(false);
        return KevaJson.Read(answer.Body.Span, type);
    }

    private static NodeRequest SpaceRequest(string operation, HttpMethod method, string prefix) =>
        new("space." + operation, method, $"{SpacesPath}/{RequestText.Escape(prefix)}") { Wait = LongWait };

    private async Task<T> GetAsync<T>(string operation, string path, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        KevaJson.Read(
            (await requester.AskAsync(new NodeRequest(operation, HttpMethod.Get, path), cancellation).ConfigureAwait(false)).Body.Span,
            type);

    /// <summary>Returns whether there is such a member.</summary>
    private static async Task<bool> ChangeAsync(
        Requester requester, string change, string? member, bool force, CancellationToken cancellation)
    {
        var body = KevaJson.Write(new MemberChangeRequest(member, force), ApiJson.Default.MemberChangeRequest);
        var request = new NodeRequest("cluster." + change, HttpMethod.Post, "/v1/cluster/" + change)
        {
            Body = body,
            IsJson = true,
            Wait = LongWait,
        };
        return (await requester.AskAsync(request, cancellation, expected: NotFound).ConfigureAwait(false)).Status != NotFound;
    }
}
