using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Keva.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Keva.Orleans;

/// <summary>The keys of one Orleans service, and what the three providers share.</summary>
/// <param name="Prefix">Ends with a slash.</param>
internal sealed record ServiceStore(KevaClient Client, string Prefix)
{
    // Several segments must fit into the 4 KiB of a key.
    private const int MaxSegmentLength = 512;

    /// <param name="right">What the provider needs for the service's keys: <c>read</c> or <c>write</c>.</param>
    public static ServiceStore Of(IServiceProvider services, KevaOrleansOptions options, string right = "write")
    {
        var client = services.GetClientFor(options);
        var prefix = $"{options.KeyPrefix}{Segment(services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId)}/";
        client.DeclareRight($"{right}:{prefix}*");
        return new ServiceStore(client, prefix);
    }

    /// <summary>Turns any name into a short text without a slash. Different names give different texts.</summary>
    public static string Segment(string name) => Segment(Encoding.UTF8.GetBytes(name));

    public static string Segments(GrainId grain) => $"{Segment(grain.Type.AsSpan())}/{Segment(grain.Key.AsSpan())}";

    public static string ETagOf(long revision) => revision.ToString(CultureInfo.InvariantCulture);

    /// <summary>No ETag means that the key must not exist. A foreign ETag gives a revision that no key has.</summary>
    public static long RevisionOf(string? etag)
    {
        if (string.IsNullOrEmpty(etag))
        {
            return 0;
        }

        return long.TryParse(etag, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) ? revision : long.MaxValue;
    }

    /// <summary>Orleans sends exceptions to the callers of grains, but cannot serialize a <see cref="KevaException"/>.</summary>
    [SuppressMessage("Design", "MA0054", Justification = "Orleans could not serialize the inner exception.")]
    public static async Task<T> ForGrainAsync<T>(Task<T> request)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (KevaException exception)
        {
            throw new OrleansException($"A request to Keva has failed ({exception.Code}): {exception.Message}");
        }
    }

    private static string Segment(ReadOnlySpan<byte> name)
    {
        var text = new StringBuilder();
        foreach (var one in name[..Math.Min(name.Length, MaxSegmentLength + 1)])
        {
            _ = one is > (byte)' ' and < 0x7F and not ((byte)'/' or (byte)'%' or (byte)'*')
                ? text.Append((char)one)
                : text.Append(CultureInfo.InvariantCulture, $"%{one:X2}");
        }

        // No escaped name begins with two percent signs.
        return text.Length <= MaxSegmentLength ? text.ToString() : "%%" + Convert.ToHexStringLower(SHA256.HashData(name));
    }
}
