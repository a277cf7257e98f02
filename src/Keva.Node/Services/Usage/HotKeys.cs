using System.Text;
using Keva.Api;
using Keva.Node.Base.Text;

namespace Keva.Node.Services.Usage;

/// <summary>Finds the most used keys from a random sample of fixed size (reservoir sampling). Any thread may use this class.</summary>
internal sealed class HotKeys(Random random)
{
    public const int MaxShown = 10;

    private const int SampleSize = 1024;
    private const int MaxKeyBytes = 512;

    // A key with fewer hits in the sample may be there by chance.
    private const int MinHits = 3;

    private readonly Lock gate = new();
    private readonly List<string> sample = [];
    private long seen;

    public void Add(ReadOnlySpan<byte> key)
    {
        lock (gate)
        {
            seen++;
            var place = seen <= SampleSize ? sample.Count : random.NextInt64(seen);
            if (place >= SampleSize)
            {
                return;
            }

            var text = Encoding.UTF8.GetString(key[..Math.Min(key.Length, MaxKeyBytes)]);
            if (place == sample.Count)
            {
                sample.Add(text);
            }
            else
            {
                sample[(int)place] = text;
            }
        }
    }

    /// <param name="seconds">For how long the keys were added.</param>
    public HotKeyModel[] Top(double seconds)
    {
        lock (gate)
        {
            return
            [
                .. sample.CountBy(key => key, StringComparer.Ordinal)
                    .Where(hits => hits.Value >= MinHits)
                    .OrderByDescending(hits => hits.Value)
                    .Take(MaxShown)
                    .Select(hits => new HotKeyModel(hits.Key, FirstFolder.Of(hits.Key), RateOf(hits.Value))),
            ];

            long RateOf(int hits) => (long)Math.Round((double)hits * seen / sample.Count / seconds);
        }
    }
}
