using System.Globalization;
using System.Text;
using System.Text.Json;
using Keva.Journal.Storage;
using Keva.Raft;

namespace Keva.Journal.Directories;

/// <summary>
/// Writes and reads a <see cref="NodeIdentity"/> as JSON. Operators can read the file, and a checksum reveals if
/// somebody has edited it.
/// </summary>
internal static class NodeIdentityFile
{
    private const int Format = 2;

    private const string SqlJournal = "sql";

    // The longest timeout that can be configured, in milliseconds.
    private const long MaxTimeout = 600_000;

    public static ReadOnlyMemory<byte> Encode(NodeIdentity identity)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteNumber("format", Format);
            json.WriteString("node", identity.Node.ToString());
            json.WriteString("name", identity.Name);
            json.WriteString("cluster", Hexadecimal(identity.Cluster));
            json.WriteBase64String("first_configuration", identity.FirstConfiguration.Span);
            json.WriteBoolean("admitted", identity.IsAdmitted);

            // The timeout and the cluster's name are not part of the checksum, because older releases do not know these fields and must
            // still be able to verify the file. If the timeout is damaged, the node at worst waits too long, or votes while an old leader
            // still relies on its lease to answer reads. If the name is damaged, the other nodes refuse to talk to this node.
            json.WriteNumber("election_timeout_ms", (long)identity.ElectionTimeout.TotalMilliseconds);
            if (identity.ClusterName is { } clusterName)
            {
                json.WriteString("cluster_name", clusterName);
            }

            if (identity.Journal == JournalKind.Sql)
            {
                // Older releases ignore this field. That is safe: they find no journal.db and refuse the directory.
                json.WriteString("journal", SqlJournal);
            }

            if (identity.FormerClusters.Count > 0)
            {
                json.WriteString("former_clusters", string.Join(' ', identity.FormerClusters.Select(Hexadecimal)));
            }

            if (identity.ImplicitFounding is { } founding)
            {
                // Older releases ignore this field, and drop it when they write the file. The node then only warns of a claim.
                json.WriteStartObject("implicit_founding");
                json.WriteString("claimed_by", founding.ClaimedBy);
                json.WriteEndObject();
            }

            if (identity.IsClosedByDefault)
            {
                json.WriteBoolean("closed_by_default", value: true);
            }

            json.WriteString("crc", Checksum(identity));
            json.WriteEndObject();
        }

        return stream.ToArray();
    }

    /// <exception cref="WorkingDirectoryException">The bytes are not an identity, are damaged, or have another format.</exception>
    public static NodeIdentity Decode(ReadOnlyMemory<byte> bytes, string path)
    {
        try
        {
            using var document = JsonDocument.Parse(bytes);
            var json = document.RootElement;
            var format = json.GetProperty("format").GetInt32();
            if (format > Format)
            {
                throw new WorkingDirectoryException(
                    $"{path} has format {format}, and this program knows formats up to {Format}. "
                    + "Use the version of Keva that wrote it, or a newer one.");
            }

            if (format < Format)
            {
                throw new WorkingDirectoryException($"{path} has format {format}, which is older than the first release of Keva.");
            }

            var identity = new NodeIdentity(
                NodeId.TryParse(json.GetProperty("node").GetString(), out var node) ? node : NodeId.None,
                json.GetProperty("name").GetString() ?? "",
                ParseHexadecimal(json.GetProperty("cluster").GetString()!),
                json.GetProperty("first_configuration").GetBytesFromBase64(),
                json.GetProperty("admitted").GetBoolean())
            {
                ElectionTimeout = TimeSpan.FromMilliseconds(
                    json.TryGetProperty("election_timeout_ms", out var timeout) ? Math.Clamp(timeout.GetInt64(), 0, MaxTimeout) : 0),
                ClusterName = json.TryGetProperty("cluster_name", out var clusterName) ? clusterName.GetString() : null,
                FormerClusters = json.TryGetProperty("former_clusters", out var former) && former.GetString() is { } ids
                    ? [.. ids.Split(' ').Select(ParseHexadecimal)]
                    : [],
                ImplicitFounding = json.TryGetProperty("implicit_founding", out var founding)
                    ? new ImplicitFounding(founding.GetProperty("claimed_by").GetString())
                    : null,
                IsClosedByDefault = json.TryGetProperty("closed_by_default", out var closed) && closed.GetBoolean(),
                Journal = json.TryGetProperty("journal", out var journal) && journal.GetString() is { } kind
                    ? KindOf(kind, path)
                    : JournalKind.Keva,
            };
            if (!identity.Node.IsNone && string.Equals(json.GetProperty("crc").GetString(), Checksum(identity), StringComparison.Ordinal))
            {
                return identity;
            }
        }
        catch (Exception e)
            when (e is JsonException or KeyNotFoundException or FormatException
                or InvalidOperationException or OverflowException or ArgumentNullException)
        {
            throw Damaged(path, e);
        }

        throw Damaged(path, cause: null);
    }

    private static JournalKind KindOf(string text, string path) => text == SqlJournal
        ? JournalKind.Sql
        : throw new WorkingDirectoryException(
            $"{path} names the journal '{text}', which this version of Keva does not know. Use the version that wrote the file.");

    private static WorkingDirectoryException Damaged(string path, Exception? cause) => new(
        $"{path} is damaged or was edited, so Keva cannot tell which node the directory belongs to. Restore the file, or "
        + $"{NodeReplacement.Advice}.",
        cause);

    private static string Checksum(NodeIdentity identity)
    {
        var crc = new Crc32C();
        crc.Add(Format);
        crc.Add(unchecked((long)identity.Node.Value));
        crc.Add(Encoding.UTF8.GetBytes(identity.Name));
        crc.Add(unchecked((long)identity.Cluster));
        crc.Add(identity.FirstConfiguration.Span);
        crc.Add(identity.IsAdmitted ? 1 : 0);
        return crc.Value.ToString("x8", CultureInfo.InvariantCulture);
    }

    private static ulong ParseHexadecimal(string text) => ulong.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    private static string Hexadecimal(ulong value) => value.ToString("x16", CultureInfo.InvariantCulture);
}
