using System.Globalization;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// Where a client resumes a watch. With <c>12</c>, the client has all changes up to revision 12. With <c>12.3</c>, it also has the first
/// three changes of revision 13.
/// </summary>
internal readonly record struct ResumePoint(long Revision, int Count)
{
    public static ResumePoint? Parse(ReadOnlySpan<char> text)
    {
        var dot = text.IndexOf('.');
        var count = 0;
        var isValid = long.TryParse(dot < 0 ? text : text[..dot], NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            && (dot < 0 || int.TryParse(text[(dot + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out count));
        return isValid ? new ResumePoint(revision, count) : null;
    }

    /// <summary>Whether the text looks like <c>12,3:40</c>. Clients may have stored such an id before their cluster was upgraded.</summary>
    public static bool HasRevisionPerGroup(ReadOnlySpan<char> text) =>
        text.IndexOf(',') is >= 0 and var comma && Parse(text[..comma]) is not null && text[comma..].Contains(':');
}
