using System.Net;
using System.Text;
using Keva.Api;
using Keva.Client;
using Keva.Client.Json;
using Keva.Node.Services.Locks;
using Keva.Tests.Node.Services.Access;
using Keva.Tests.Queues;

namespace Keva.Tests.Node.Services;

public sealed class LockDirectoryTests(GuardedNode node) : IClassFixture<GuardedNode>
{
    [Fact]
    public async Task A_token_sees_only_the_locks_that_it_may_read()
    {
        await using var admin = ClientOf("admin");
        await using var writer = ClientOf("writer");
        await using var hidden = await admin.AcquireLockAsync("apart");
        await using var held = await writer.TryAcquireLockAsync("app/seen", new KevaLockOptions { HolderName = "Zoë, 100%\n" });

        var seen = Assert.Single((await ListAsync("reader", "")).Locks);

        Assert.Equal(("app/seen", new LockClaimModel("Zoë, 100%\n", held!.Fence, Revoked: false)), (seen.Name, seen.Holder));
        Assert.Equal(2, (await ListAsync("admin", "prefix=ap")).Locks.Count);
        Assert.Empty((await ListAsync("operator", "")).Locks);
        Assert.Null(await writer.GetLockHolderAsync("app/free"));
        Assert.Equal("forbidden", (await Assert.ThrowsAsync<KevaException>(() => writer.GetLockHolderAsync("apart"))).Code);
    }

    [Theory]
    [InlineData("writer", 0, HttpStatusCode.Forbidden)]
    [InlineData("operator", 0, HttpStatusCode.Forbidden)]
    [InlineData("admin", 1, HttpStatusCode.NotFound)]
    [InlineData("admin", 0, HttpStatusCode.NoContent)]
    public async Task A_revocation_needs_both_rights_and_the_holders_fence(string token, int offset, HttpStatusCode expected)
    {
        await using var writer = ClientOf("writer");
        await using var held = await writer.AcquireLockAsync("app/stuck");

        using var answer = await node.SendAsync(token, "DELETE", $"/v1/locks/app/stuck?fence={held.Fence + offset}");

        Assert.Equal(expected, answer.StatusCode);
        Assert.Equal(answer.IsSuccessStatusCode, Assert.Single((await ListAsync("reader", "prefix=app/stuck")).Locks).Holder.Revoked);
    }

    [Fact]
    public async Task Only_a_revoked_session_gets_the_reason_and_the_word_that_released_clients_search_for()
    {
        await using var admin = ClientOf("admin");
        await using var session = await admin.OpenSessionAsync(TimeSpan.FromHours(1));
        var (renewal, acquisition) = ($"/v1/sessions/{session.Id}", "/v1/locks/words");
        var body = $$"""{"session":"{{session.Id}}"}""";
        (await node.SendAsync("admin", "POST", acquisition, body)).EnsureSuccessStatusCode().Dispose();
        (await node.SendAsync("admin", "DELETE", $"/v1/locks/words?fence={(await admin.GetLockHolderAsync("words"))!.Fence}")).Dispose();

        foreach (var path in new[] { renewal, acquisition, $"/v1/storage/key/words?session={session.Id}" })
        {
            Assert.Equal(("revoked", true), await RefusalOfAsync(path));
        }

        (await node.SendAsync("admin", "DELETE", renewal)).Dispose();
        Assert.Equal((null, false), await RefusalOfAsync(renewal));

        async Task<(string? Reason, bool HasWord)> RefusalOfAsync(string path)
        {
            using var answer = await node.SendAsync(
                "admin", path == acquisition ? "POST" : "PUT", path, path == renewal ? null : body);
            var error = KevaJson.Read(await answer.Content.ReadAsByteArrayAsync(), ApiJson.Default.ErrorModel);

            // The packages of 1.1.0 recognise the refusal by this word.
            return (error.Reason, error.Error.Contains("revoked", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_session_with_a_token_does_not_get_the_lock_for_which_it_waited_when_it_was_revoked()
    {
        await using var admin = ClientOf("admin");
        await using var session = await admin.OpenSessionAsync(TimeSpan.FromHours(1));
        var body = $$"""{"session":"{{session.Id}}","wait":"60s"}""";
        (await node.SendAsync("admin", "POST", "/v1/locks/held", body)).Dispose();
        var ahead = await admin.AcquireLockAsync("wanted");
        var waiting = node.SendAsync("admin", "POST", "/v1/locks/wanted", body);
        await InProcessNode.UntilAsync(async () => (await ListAsync("admin", "prefix=wanted")).Locks[0].Waiting == 1);

        (await node.SendAsync("admin", "DELETE", $"/v1/locks/held?fence={(await admin.GetLockHolderAsync("held"))!.Fence}")).Dispose();
        await ahead.DisposeAsync();

        using var answer = await waiting;
        Assert.Equal("revoked", KevaJson.Read(await answer.Content.ReadAsByteArrayAsync(), ApiJson.Default.ErrorModel).Reason);
    }

    [Fact]
    public async Task A_holders_name_has_at_most_256_bytes()
    {
        await using var writer = ClientOf("writer");
        await using var held = await writer.TryAcquireLockAsync("app/long", new KevaLockOptions { HolderName = new string('é', 128) });

        var refusal = await Assert.ThrowsAsync<KevaException>(
            () => writer.TryAcquireLockAsync("app/long", new KevaLockOptions { HolderName = new string('é', 129) }));

        Assert.NotNull(held);
        Assert.Equal("bad_request", refusal.Code);
    }

    [Fact]
    public async Task Pages_have_each_lock_once_and_count_all_waiters()
    {
        const int Waiting = LockDirectory.MaxNamedWaiters + 2;
        var own = node.Alone.Node;
        var names = Enumerable.Range(0, LockDirectory.MaxLocksPerPage + 1).Select(i => $"many/{i}").ToArray();
        for (var i = 0; i <= Waiting; i++)
        {
            var session = (await own.Sessions.CreateAsync(TimeSpan.FromHours(1))).Session;
            await Task.WhenAll(names.Select(name => own.Services.Locks.AcquireAsync(
                Encoding.UTF8.GetBytes(name), session, TimeSpan.Zero, staysQueued: true, [(byte)('a' + i)], CancellationToken.None)));
        }

        var first = await ListAsync("admin", "prefix=many/");
        var second = await ListAsync("admin", "prefix=many/&after=" + first.Next);

        Assert.Null(second.Next);
        Assert.Equal(names, first.Locks.Concat(second.Locks).Select(held => held.Name));
        Assert.All(first.Locks.Concat(second.Locks), held => Assert.Equal(
            ("a", Waiting, "bcdefghijk"), (held.Holder.Name, held.Waiting, string.Concat(held.Waiters.Select(waiter => waiter.Name)))));
    }

    private KevaClient ClientOf(string token) =>
        new(new KevaClientOptions { Addresses = node.Alone.Client.BaseAddress!.ToString(), Token = node.SecretOf(token) });

    private async Task<LocksModel> ListAsync(string token, string query)
    {
        using var answer = await node.SendAsync(token, "GET", "/v1/locks?" + query);
        return KevaJson.Read(await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(), ApiJson.Default.LocksModel);
    }
}
