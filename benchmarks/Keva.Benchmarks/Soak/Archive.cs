using System.Security.Cryptography;
using System.Text;
using Keva.Client;

namespace Keva.Benchmarks.Soak;

/// <summary>Keys that each soak writes once, and that nobody changes again. They show whether old data survives.</summary>
internal static class Archive
{
    private const int KeysOfRun = 100;

    public static Task WriteAsync(KevaClient client, int run, CancellationToken cancellation) =>
        Task.WhenAll(KeysOf(run).Select(key => client.SetAsync(key, ValueOf(key), ttl: null, cancellation)));

    /// <summary>Returns the keys of these first runs that are missing or wrong.</summary>
    public static async Task<List<string>> FindDamagedAsync(KevaClient client, int runs, CancellationToken cancellation)
    {
        var damaged = new List<string>();
        foreach (var key in Enumerable.Range(1, runs).SelectMany(KeysOf))
        {
            if ((await client.GetAsync(key, cancellation))?.Text != ValueOf(key))
            {
                damaged.Add(key);
            }
        }

        return damaged;
    }

    private static IEnumerable<string> KeysOf(int run) =>
        Enumerable.Range(0, KeysOfRun).Select(number => FormattableString.Invariant($"archive/{run}/{number}"));

    private static string ValueOf(string key) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}
