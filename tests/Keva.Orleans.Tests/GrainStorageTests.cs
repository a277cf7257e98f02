using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Keva.Orleans.Tests;

public sealed class GrainStorageTests(Providers providers) : IClassFixture<Providers>
{
    private static readonly GrainId Ann = GrainId.Create("user", "ann");

    private readonly IServiceProvider silo = providers.Create(Providers.NewServiceId());

    private IGrainStorage Storage => silo.GetRequiredService<IGrainStorage>();

    [Fact]
    public async Task A_state_gets_a_new_ETag_with_each_write_and_starts_afresh_after_it_was_cleared()
    {
        var state = await ReadAsync(Ann);
        var etags = new HashSet<string?> { state.ETag };
        await Storage.ClearStateAsync("s", Ann, state);
        foreach (var isCleared in new[] { false, true, true })
        {
            state.State!.Add("Привет");
            await Storage.WriteStateAsync("s", Ann, state);
            var read = await ReadAsync(Ann);
            Assert.True(etags.Add(state.ETag) && state.RecordExists && read.RecordExists);
            Assert.Equal(state.ETag, read.ETag);
            Assert.Equal(state.State, read.State);
            if (isCleared)
            {
                await Storage.ClearStateAsync("s", Ann, state);
                await Storage.ReadStateAsync("s", Ann, read);
                Assert.All([state, read], one => Assert.Equal((null, false, 0), (one.ETag, one.RecordExists, one.State!.Count)));
            }
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("1")]
    [InlineData("-1")]
    [InlineData("foreign")]
    public async Task An_activation_with_a_wrong_ETag_can_neither_write_nor_clear(string? etag)
    {
        var current = await WriteAsync(Ann, "old");
        await Storage.WriteStateAsync("s", Ann, current);
        var stale = new GrainState<List<string>>(["stale"], etag);

        var refusal = await Assert.ThrowsAsync<InconsistentStateException>(() => Storage.WriteStateAsync("s", Ann, stale));
        await Assert.ThrowsAsync<InconsistentStateException>(() => Storage.ClearStateAsync("s", Ann, stale));

        Assert.Equal((current.ETag, etag, current.ETag), (refusal.StoredEtag, stale.ETag, (await ReadAsync(Ann)).ETag));
    }

    [Fact]
    public async Task An_ETag_from_before_a_clearing_stays_wrong()
    {
        var stale = await WriteAsync(Ann, "first");
        await Storage.ClearStateAsync("s", Ann, await ReadAsync(Ann));

        await Assert.ThrowsAsync<InconsistentStateException>(() => Storage.WriteStateAsync("s", Ann, stale));
        await WriteAsync(Ann, "second");
        await Assert.ThrowsAsync<InconsistentStateException>(() => Storage.WriteStateAsync("s", Ann, stale));
    }

    [Fact]
    public async Task Each_grain_state_name_and_storage_has_its_own_record_whatever_the_key()
    {
        var huge = new string('k', 100_000);
        GrainId[] grains =
        [
            .. new[] { "a/b", "a%2Fb", "\0 ..*", "ü", huge, huge + "2" }.Select(key => GrainId.Create("a", key)),
            GrainId.Create("a/a", "b"), GrainId.Create(huge, huge), GrainId.Create(GrainType.Create("a"), new IdSpan([0xFF])),
            GrainId.Create(GrainType.Create("a"), GrainIdKeyExtensions.CreateIntegerKey(17)),
        ];

        await Task.WhenAll(grains.Select((grain, number) => WriteAsync(grain, $"{number}")));
        await Storage.WriteStateAsync(huge, grains[0], new GrainState<int>(1));
        await silo.GetRequiredKeyedService<IGrainStorage>("other").WriteStateAsync("s", grains[0], new GrainState<int>(1));

        var read = await Task.WhenAll(grains.Select(ReadAsync));
        Assert.Equal(grains.Select((_, number) => $"{number}"), read.Select(state => state.State![0]));
    }

    [Fact]
    public async Task A_state_that_is_too_large_gets_an_error_that_names_the_limit()
    {
        var refusal = await Assert.ThrowsAsync<OrleansException>(() => WriteAsync(Ann, new string('v', 1 << 20)));

        Assert.Matches("1048576|1 MiB", refusal.Message);
        Assert.Null(refusal.InnerException);
    }

    [Fact]
    public async Task ETags_are_right_if_each_write_is_sent_twice()
    {
        using var lossy = new AnswerLosingHandler();
        var storage = providers.Create(Providers.NewServiceId(), handler: lossy).GetRequiredService<IGrainStorage>();
        var (state, read) = (new GrainState<int>(1), new GrainState<int>());

        await storage.WriteStateAsync("s", Ann, state);
        await storage.WriteStateAsync("s", Ann, state);
        await storage.ReadStateAsync("s", Ann, read);
        Assert.Equal(state.ETag, read.ETag);
        await storage.ClearStateAsync("s", Ann, state);

        Assert.Equal((false, 6), (state.RecordExists, lossy.Writes));
    }

    private async Task<GrainState<List<string>>> ReadAsync(GrainId grain)
    {
        var state = new GrainState<List<string>>();
        await Storage.ReadStateAsync("s", grain, state);
        return state;
    }

    private async Task<GrainState<List<string>>> WriteAsync(GrainId grain, string value)
    {
        var state = new GrainState<List<string>>([value]);
        await Storage.WriteStateAsync("s", grain, state);
        return state;
    }

    private sealed class AnswerLosingHandler() : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public int Writes { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = await base.SendAsync(request, cancellationToken);
            return request.Method != HttpMethod.Get && ++Writes % 2 == 1 ? throw new HttpRequestException("The answer was lost.") : answer;
        }
    }
}
