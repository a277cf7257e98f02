using System.Globalization;
using Microsoft.Extensions.Primitives;

namespace Keva.Node.Http.Answers;

/// <summary>
/// Writes a number as a header value. Caches the last formatted number, because successive requests on a connection often get the same
/// revision.
/// </summary>
internal struct NumberHeader(bool quoted)
{
    private long number;
    private StringValues text;

    public StringValues TextOf(long number)
    {
        if (this.number != number || text.Count == 0)
        {
            this.number = number;
            text = quoted
                ? string.Create(CultureInfo.InvariantCulture, $"\"{number}\"")
                : number.ToString(CultureInfo.InvariantCulture);
        }

        return text;
    }
}
