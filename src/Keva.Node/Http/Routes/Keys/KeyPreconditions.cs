using System.Globalization;
using Keva.Node.Gateway;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// The conditions that the headers <c>If-Match</c> and <c>If-None-Match</c> set for a key (RFC 9110 §13.1). The entity tag of a key is the
/// revision of its last change, in quotes. In these headers, "0" stands for a key that does not exist.
/// </summary>
internal sealed class KeyPreconditions
{
    private static readonly KevaFailure BadMatch = new(
        KevaError.BadRequest,
        """If-Match takes * or revisions in quotes, as ETag has them ("7"; "0" for no such key), with commas between them; nothing was done.""");

    private static readonly KevaFailure BadNoneMatch = new(
        KevaError.BadRequest,
        """If-None-Match takes * or revisions in quotes, as ETag has them ("7"), with commas between them; nothing was done.""");

    private readonly TagList? match;
    private readonly TagList? noneMatch;

    private KeyPreconditions(TagList? match, TagList? noneMatch)
    {
        this.match = match;
        this.noneMatch = noneMatch;
    }

    /// <summary>Reads the headers. If there are none, the preconditions are null.</summary>
    /// <returns>An error, or null.</returns>
    public static KevaFailure? TryRead(IHeaderDictionary headers, out KeyPreconditions? preconditions)
    {
        preconditions = null;
        var ifMatch = headers.IfMatch;
        var ifNoneMatch = headers.IfNoneMatch;
        if (ifMatch.Count == 0 && ifNoneMatch.Count == 0)
        {
            return null;
        }

        var wanted = TagList.Read(ifMatch, takesWeak: false);
        var unwanted = TagList.Read(ifNoneMatch, takesWeak: true);
        preconditions = new KeyPreconditions(wanted, unwanted);
        if (ifMatch.Count > 0 && wanted is null)
        {
            return BadMatch;
        }

        return ifNoneMatch.Count > 0 && unwanted is null ? BadNoneMatch : null;
    }

    /// <summary>Whether the key fulfils the conditions.</summary>
    /// <param name="revision">The revision of the key's last change; 0 if the key does not exist.</param>
    public bool AreMetBy(long revision) => match?.Contains(revision) != false && noneMatch?.Contains(revision) != true;

    /// <summary>Whether <c>If-Match</c> lists exactly this revision.</summary>
    public bool Names(long revision) => match?.Revisions.Contains(revision) == true;

    /// <summary>Combines the conditions into a single condition for the store. Returns null if that is not possible.</summary>
    public Condition? AsCondition(ReadOnlyMemory<byte> key) => (match, noneMatch) switch
    {
        ({ IsAny: true }, null) => Condition.Exists(key),
        ({ Revisions: [var only] }, null) => Condition.RevisionIs(key, only),
        (null, { IsAny: true }) => Condition.RevisionIs(key, 0),
        _ => null,
    };

    /// <summary>
    /// The revisions that an <c>If-Match</c> or <c>If-None-Match</c> header lists. Entity tags that cannot be a key's revision are ignored.
    /// </summary>
    private sealed record TagList(bool IsAny, long[] Revisions)
    {
        public static TagList? Read(StringValues header, bool takesWeak)
        {
            if (!EntityTagHeaderValue.TryParseStrictList(header!, out var tags))
            {
                return null;
            }

            if (tags.Contains(EntityTagHeaderValue.Any))
            {
                return tags.Count == 1 ? new TagList(IsAny: true, []) : null;
            }

            return new TagList(IsAny: false, [.. tags.Where(tag => takesWeak || !tag.IsWeak).Select(RevisionOf).OfType<long>()]);
        }

        public bool Contains(long revision) => IsAny ? revision > 0 : Revisions.Contains(revision);

        private static long? RevisionOf(EntityTagHeaderValue tag)
        {
            var text = tag.Tag.AsSpan().Trim('"');
            return text is not ['0', _, ..] && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
                ? revision
                : null;
        }
    }
}
