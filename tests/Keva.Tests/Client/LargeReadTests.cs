using Keva.Client;

namespace Keva.Tests.Client;

/// <summary>The client cannot know how large the values of a batch are. It must still hold no large answer.</summary>
public sealed class LargeReadTests
{
    private const int ValueBytes = 200_000;
    private const int Keys = 60;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_client_stops_reading_a_large_answer_to_a_batch_and_reads_each_key_alone(bool hasLength)
    {
        await using var site = await BatchSite.StartAsync();
        for (var number = 0; number < Keys; number++)
        {
            await site.Client.SetAsync($"{number}", new string((char)('A' + (number % 26)), ValueBytes));
        }

        var answers = new List<MemoryStream>();
        site.OnBatch = async send =>
        {
            var response = await send();
            var body = new KeptStream(await response.Content.ReadAsByteArrayAsync());
            answers.Add(body);
            response.Content = new StreamContent(body) { Headers = { ContentLength = hasLength ? body.Length : null } };
            return response;
        };

        var entries = await site.TogetherAsync(() => Task.WhenAll(Enumerable.Range(0, Keys).Select(GetAsync)));

        Assert.All(entries, (entry, number) => Assert.Equal(new string((char)('A' + (number % 26)), ValueBytes), entry!.Text));
        var answer = Assert.Single(answers);
        Assert.True(answer.Length > Keys * ValueBytes);
        Assert.InRange(answer.Position, 0, 3 << 20);

        Task<KevaEntry?> GetAsync(int number) => site.Client.GetAsync($"{number}");
    }

    /// <summary>A body without a known length, which still tells its position after the client has closed it.</summary>
    private sealed class KeptStream(byte[] bytes) : MemoryStream(bytes)
    {
        public override bool CanSeek => false;

        public override void Close()
        {
            // The test needs the position.
        }
    }
}
