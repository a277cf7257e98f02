using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Server;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Services.Access;

/// <summary>How a restarted node checks tokens until it has received the current tokens from the cluster.</summary>
public sealed class RestartedNodeTests : IAsyncLifetime
{
    private const string Stale = "/v1/storage/key/a?consistency=stale";

    private static readonly HttpRoute Backups = new(
        "/v1/backup", RouteAccess.Backups, ("GET", _ => ValueTask.FromResult<KevaFailure?>(new(KevaError.Busy, "The route was reached."))));

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("keva-access-");
    private readonly string ann = TokenSecret.Create();
    private TokenRegistry registry = null!;
    private TestGateway gateway = null!;

    public async ValueTask InitializeAsync() => await StartAsync([], isLoading: false);

    public async ValueTask DisposeAsync()
    {
        await gateway.DisposeAsync();
        await registry.DisposeAsync();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Without_a_majority_a_stored_token_allows_only_status_requests_and_stale_reads()
    {
        await GuardedNode.UntilAsync(() => Task.FromResult(registry.Current.ByHash.Count == 1));

        Assert.Equal((200, 204), (await StatusAsync("GET", "/v1/cluster", ann), await StatusAsync("GET", Stale, ann)));
        Assert.Equal(503, await StatusAsync("PUT", "/v1/storage/key/a", ann));
        Assert.Equal(503, await StatusAsync("GET", "/v1/storage/key/a", ann));
        Assert.Equal(503, await StatusAsync("POST", "/v1/cluster", ann));
        Assert.Equal((401, 401), (await StatusAsync("GET", "/v1/cluster"), await StatusAsync("GET", Stale)));
    }

    [Theory]
    [InlineData("/v1/backup")]
    [InlineData("/v1/backup?consistency=stale")]
    [InlineData("/v1/storage/keys?after=consistency=stale")]
    [InlineData("/v1/storage/keys?after=consistency=stale&consistency=lease")]
    public async Task A_request_for_current_data_does_not_reach_its_route_with_a_token_that_may_be_revoked(string target)
    {
        await GuardedNode.UntilAsync(() => Task.FromResult(registry.Current.ByHash.Count == 1));
        gateway.Service.View = Views.Leading("host2");

        var answer = await SendAsync("GET", target, ann);

        Assert.Equal((503, "not_ready"), (answer.Status, answer.Error.Code));
        Assert.Equal(200, await StatusAsync("GET", "/v1/storage/keys?after=a&consistency=stale", ann));
    }

    [Fact]
    public async Task An_unknown_token_gets_503_instead_of_401_until_the_token_list_is_current()
    {
        var answer = await SendAsync("GET", "/v1/cluster", TokenSecret.Create());
        Assert.Equal((503, "not_ready"), (answer.Status, answer.Error.Code));

        gateway.Service.HasMajority = true;
        Assert.True(await registry.WaitAsync(TimeSpan.FromSeconds(20), CancellationToken.None));
        Assert.Equal(401, await StatusAsync("GET", "/v1/cluster", TokenSecret.Create()));
    }

    [Fact]
    public async Task A_revoked_token_stays_revoked_after_a_restart_with_an_older_state()
    {
        gateway.Service.HasMajority = true;
        Assert.True(await registry.WaitAsync(TimeSpan.FromSeconds(20), CancellationToken.None));
        await gateway.Service.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Token("ann"u8))));
        await GuardedNode.UntilAsync(() => Task.FromResult(new AccessFiles(directory.FullName, NullLogger.Instance).TokenEndedAt == 2));

        var files = new AccessFiles(directory.FullName, NullLogger.Instance);
        Assert.True(files.AreTokensRequired);
        var older = new ScriptedKeyValueService();
        Create(older, "ann", ann);
        older.HasMajority = false;
        await using var restarted = new TokenRegistry(older, files, TimeProvider.System);
        await restarted.RefreshAsync();

        Assert.Empty(restarted.Current.ByHash);
        Assert.True(restarted.Current.AreRequired);
    }

    [Fact]
    public async Task A_token_revoked_between_two_pages_of_the_token_list_is_dropped()
    {
        var store = new ScriptedKeyValueService();
        for (var i = 0; i <= KeyRange.MaxLimit; i++)
        {
            Create(store, $"token{i:0000}", TokenSecret.Create());
        }

        // Between the first page and the second.
        var pages = 0;
        store.Before = async () =>
        {
            if (++pages == 2)
            {
                store.Before = null;
                await store.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Token("token0000"u8))));
            }
        };
        await using var reading = new TokenRegistry(store, new AccessFiles(directory.FullName, NullLogger.Instance), TimeProvider.System);

        Assert.True(await reading.WaitAsync(TimeSpan.FromSeconds(20), CancellationToken.None));
        await GuardedNode.UntilAsync(() => Task.FromResult(reading.Current.ByHash.Count == KeyRange.MaxLimit));
    }

    [Fact]
    public async Task A_request_without_a_token_gets_503_while_the_node_loads_its_data()
    {
        await RestartAsync(["read:*"], isLoading: true);
        Assert.Equal((503, 503), (await StatusAsync("GET", Stale), await StatusAsync("GET", "/v1/cluster")));
    }

    [Fact]
    public async Task After_a_restart_anonymous_rights_apply_only_once_the_cluster_confirms_them()
    {
        await RestartAsync(["read:*"]);
        await GuardedNode.UntilAsync(() => Task.FromResult(registry.Current.Anonymous is not null));

        Assert.Equal((503, 503), (await StatusAsync("GET", Stale), await StatusAsync("GET", "/v1/cluster")));
        Assert.Equal(200, await StatusAsync("GET", "/health/live"));

        gateway.Service.HasMajority = true;
        Assert.True(await registry.WaitAsync(TimeSpan.FromSeconds(20), CancellationToken.None));
        Assert.Equal((204, 200), (await StatusAsync("GET", Stale), await StatusAsync("GET", "/v1/cluster")));
    }

    /// <param name="anonymous">What requests without a token could do when the node stopped.</param>
    /// <param name="isLoading">Whether the node cannot read its data yet.</param>
    private async Task StartAsync(string[] anonymous, bool isLoading) => gateway = await TestGateway.StartAsync(guard: (store, all) =>
    {
        Create(store, "ann", ann);
        if (anonymous.Length > 0)
        {
            var rights = AccessToken.Anonymous(new AccessRights(anonymous), DateTimeOffset.UtcNow, "ann");
            var mark = TransactionStep.Set(SystemKeys.Tokens, rights.Write());
            Assert.True(store.TransactAsync(Transaction.Of(mark)).IsCompletedSuccessfully);
        }

        var files = new AccessFiles(directory.FullName, NullLogger.Instance);
        files.MarkTokensRequired();
        store.HasMajority = false;
        store.View = Views.Leaderless;
        store.Failure = isLoading ? new KevaFailure(KevaError.Joining, "The node is loading its data.") : null;
        registry = new TokenRegistry(store, files, TimeProvider.System);
        var clients = new AnonymousClients(TimeProvider.System);
        return new AccessGuard(all, registry, files, clients, TimeSpan.FromMilliseconds(1), NullLogger.Instance) { IsBlank = () => false };
    }, moreRoutes: [Backups]);

    private async Task RestartAsync(string[] anonymous, bool isLoading = false)
    {
        await gateway.DisposeAsync();
        await registry.DisposeAsync();
        await StartAsync(anonymous, isLoading);
    }

    private static void Create(ScriptedKeyValueService store, string name, string secret)
    {
        var token = new AccessToken(
            name, TokenSecret.HashOf(secret), new AccessRights(["admin"]), DateTimeOffset.UtcNow, CreatedBy: null, ExpiresAt: null);
        var made = store.TransactAsync(Transaction.Of(TransactionStep.Set(SystemKeys.Token(Encoding.UTF8.GetBytes(name)), token.Write())));
        Assert.True(made.IsCompletedSuccessfully);
    }

    private async Task<int> StatusAsync(string method, string target, string? secret = null) =>
        (await SendAsync(method, target, secret)).Status;

    private Task<RawResponse> SendAsync(string method, string target, string? secret) =>
        gateway.SendAsync(method, target, secret is null ? "" : $"Authorization: Bearer {secret}\r\n");
}
