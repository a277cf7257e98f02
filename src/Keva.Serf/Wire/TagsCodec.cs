namespace Keva.Serf.Wire;

/// <summary>
/// Encodes a node's tags as the metadata of its alive message. Another node's metadata is passed on unchanged and never encoded again: the
/// order of the tags is not fixed, and the node that the metadata describes compares it byte by byte with its own copy.
/// </summary>
internal static class TagsCodec
{
    private const byte Magic = 0xff;

    public static byte[] Encode(IReadOnlyList<KeyValuePair<string, string>> tags)
    {
        var writer = new WireWriter().Byte(Magic).Map(tags.Count);
        foreach (var (name, value) in tags)
        {
            writer.Key(name).Text(value);
        }

        return writer.ToArray();
    }

    /// <summary>
    /// Decodes the tags. If a name occurs twice, the last value counts. If the tags cannot be read, the result is empty. If the metadata
    /// does not begin with the magic byte 0xff, all of it is taken as the value of the tag <c>role</c>.
    /// </summary>
    public static SortedDictionary<string, string> Decode(byte[]? meta)
    {
        var tags = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (meta is not [Magic, ..])
        {
            tags["role"] = System.Text.Encoding.UTF8.GetString(meta ?? []);
            return tags;
        }

        try
        {
            var reader = new WireReader(meta.AsMemory(1));
            foreach (var (name, value) in SerfDecoder.ReadTags(ref reader))
            {
                tags[name] = value;
            }
        }
        catch (MalformedMessageException)
        {
            tags.Clear();
        }

        return tags;
    }
}
