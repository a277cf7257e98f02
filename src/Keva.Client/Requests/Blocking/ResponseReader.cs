using System.Globalization;
using System.Text;

namespace Keva.Client.Requests.Blocking;

/// <summary>Reads the parts of an HTTP/1.1 response. Each part has a size limit, because a program other than Keva may answer.</summary>
internal sealed class ResponseReader(Stream stream)
{
    private const int MaxHeadBytes = 32 * 1024;
    private const int MaxBodyBytes = 256 * 1024 * 1024;

    private readonly byte[] buffer = new byte[4096];
    private int start;
    private int end;
    private int headBytes;

    /// <summary>Whether any part of the response has arrived.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Resets the reader for the next response.</summary>
    public void Reset()
    {
        HasStarted = false;
        headBytes = 0;
    }

    /// <summary>Reads the first line. Skips interim responses, such as "100 Continue".</summary>
    public (int Status, bool IsHttp11) ReadStatus()
    {
        while (true)
        {
            var line = ReadLine();
            if (line.Length < 12 || !line.StartsWith("HTTP/1.", StringComparison.Ordinal)
                || !int.TryParse(line.AsSpan(9, 3), NumberStyles.None, CultureInfo.InvariantCulture, out var status))
            {
                throw new IOException("the server does not speak HTTP");
            }

            if (status >= 200)
            {
                return (status, line[7] != '0');
            }

            while (ReadHeader() is not null)
            {
                // The headers of an interim response say nothing about the final one.
            }
        }
    }

    /// <summary>Returns null after the last header.</summary>
    public (string Name, string Value)? ReadHeader()
    {
        var line = ReadLine();
        var colon = line.IndexOf(':', StringComparison.Ordinal);
        if (line.Length == 0)
        {
            return null;
        }

        if (colon <= 0)
        {
            throw new IOException("the answer has a malformed header");
        }

        return (line[..colon], line[(colon + 1)..].Trim());
    }

    public byte[] ReadBody(long length)
    {
        CheckLength(length);
        var body = new byte[length];
        var buffered = Math.Min(end - start, body.Length);
        buffer.AsSpan(start, buffered).CopyTo(body);
        start += buffered;
        stream.ReadExactly(body.AsSpan(buffered));
        return body;
    }

    public byte[] ReadChunks()
    {
        using var body = new MemoryStream();
        while (true)
        {
            headBytes = 0;
            var size = ReadLine().Split(';')[0].Trim();
            if (!int.TryParse(size, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var length) || length < 0)
            {
                throw new IOException("the answer has a malformed chunk");
            }

            if (length == 0)
            {
                while (ReadHeader() is not null)
                {
                    // Nobody needs the trailers.
                }

                return body.ToArray();
            }

            CheckLength(body.Length + length);
            body.Write(ReadBody(length));
            if (ReadLine().Length > 0)
            {
                throw new IOException("a chunk of the answer is longer than it says");
            }
        }
    }

    /// <summary>Reads a body that ends when the server closes the connection.</summary>
    public byte[] ReadToEnd()
    {
        using var body = new MemoryStream();
        do
        {
            CheckLength(body.Length + end - start);
            body.Write(buffer, start, end - start);
        }
        while (Fill());
        return body.ToArray();
    }

    private static void CheckLength(long length)
    {
        if (length > MaxBodyBytes)
        {
            throw new IOException("the answer is too long");
        }
    }

    private string ReadLine()
    {
        var line = new StringBuilder();
        while (true)
        {
            var rest = buffer.AsSpan(start, end - start);
            var length = rest.IndexOf((byte)'\n');
            line.Append(Encoding.Latin1.GetString(length < 0 ? rest : rest[..length]));
            headBytes += rest.Length;
            if (length >= 0)
            {
                headBytes -= rest.Length - length;
                start += length + 1;
                return line.ToString().TrimEnd('\r');
            }

            if (headBytes > MaxHeadBytes)
            {
                throw new IOException("the answer has too long headers");
            }

            if (!Fill())
            {
                throw new IOException("the connection has ended");
            }
        }
    }

    /// <summary>Refills the buffer. Returns false if the server has closed the connection.</summary>
    private bool Fill()
    {
        start = 0;
        end = stream.Read(buffer);
        HasStarted |= end > 0;
        return end > 0;
    }
}
