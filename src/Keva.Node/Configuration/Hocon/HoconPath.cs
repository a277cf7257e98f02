namespace Keva.Node.Configuration.Hocon;

/// <summary>Formats a path of keys as text.</summary>
internal static class HoconPath
{
    /// <summary>Joins the keys with dots. Puts a key in quotes if it could be misread.</summary>
    public static string Render(IEnumerable<string> path) => string.Join('.', path.Select(Render));

    private static string Render(string element) =>
        element.Length > 0 && element.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
            ? element
            : HoconWriter.Quote(element);
}
