using System.IO.Compression;
using Grpc.Core;
using Grpc.Net.Compression;
using Keva.Etcd.Calls;

namespace Keva.Etcd.Transport;

/// <summary>Unpacks compressed requests. Their length does not tell how much memory they need, so the result has a limit, too.</summary>
/// <remarks>Only the runtime option <c>UseStrictValidation</c>, which Keva.Cli.csproj sets, detects input that is cut short.</remarks>
internal sealed class Gzip(int maxBytes) : ICompressionProvider
{
    public const string Name = "gzip";

    private static readonly Status Damaged = EtcdErrors.Invalid("The request is marked as compressed, but it is not a whole gzip stream.");

    public string EncodingName => Name;

    /// <param name="reserve">Called with the size of the result whenever the result grows.</param>
    /// <exception cref="RpcException">The result is too large, or the input is damaged.</exception>
    public static MemoryStream Decompress(Stream compressed, int maxBytes, Action<long> reserve)
    {
        using var reader = new GZipStream(compressed, CompressionMode.Decompress);
        var whole = new MemoryStream();
        Span<byte> chunk = stackalloc byte[4096];
        try
        {
            while (reader.Read(chunk) is > 0 and var length)
            {
                EtcdErrors.ThrowIf(whole.Length + length > maxBytes, EtcdErrors.RequestTooLarge);
                reserve(whole.Length + length);
                whole.Write(chunk[..length]);
            }
        }
        catch (InvalidDataException)
        {
            throw new RpcException(Damaged);
        }

        whole.Position = 0;
        return whole;
    }

    public Stream CreateDecompressionStream(Stream stream) => Decompress(stream, maxBytes, static _ => { });

    public Stream CreateCompressionStream(Stream stream, CompressionLevel? compressionLevel) =>
        new GZipStream(stream, compressionLevel ?? CompressionLevel.Fastest, leaveOpen: true);
}
