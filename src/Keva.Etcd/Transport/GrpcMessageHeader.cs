using System.Globalization;
using System.Text;

namespace Keva.Etcd.Transport;

/// <summary>
/// Encodes an error's text for the header <c>grpc-message</c> ("gRPC over HTTP2", Status-Message). It escapes no more than it must: gRPC
/// for Node.js does not decode a colon or a comma, and etcd's clients recognise errors by their text.
/// </summary>
internal static class GrpcMessageHeader
{
    public static string Encode(string text)
    {
        var encoded = new StringBuilder(text.Length);

        // The value of a header must not begin or end with a space (RFC 9113 §8.2.1).
        foreach (var one in Encoding.UTF8.GetBytes(text.Trim(' ')))
        {
            if (one is >= (byte)' ' and <= (byte)'~' and not (byte)'%')
            {
                encoded.Append((char)one);
            }
            else
            {
                encoded.Append(CultureInfo.InvariantCulture, $"%{one:X2}");
            }
        }

        return encoded.ToString();
    }
}
