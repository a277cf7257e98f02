using System.Globalization;

namespace Keva.Node.Base.Text;

/// <summary>Formats a number of bytes for people.</summary>
internal static class SizeText
{
    /// <summary>For sentences: <c>2048 MiB</c>.</summary>
    public static string Format(long bytes) => Format(bytes, "0.#", usesGiB: bytes >= 10L << 30);

    /// <summary>For tables and progress lines: <c>2.0 GiB</c>.</summary>
    public static string Short(long bytes) =>
        bytes < 1 << 10 ? string.Create(CultureInfo.InvariantCulture, $"{bytes} B") : Format(bytes, "0.0", usesGiB: bytes >= 1 << 30);

    /// <summary>For disk space: <c>2,048 MiB</c>. Sizes below 1 MiB are exact.</summary>
    public static string InWholeMiB(long bytes) => bytes < 1 << 20 ? Exact(bytes) : Format(bytes, "#,0", usesGiB: false);

    /// <summary>For settings: the shortest exact text, such as <c>2GiB</c>.</summary>
    public static string Exact(long bytes)
    {
        for (var power = 6; power > 0; power--)
        {
            var factor = 1L << (10 * power);
            if (bytes != 0 && bytes % factor == 0)
            {
                return string.Create(CultureInfo.InvariantCulture, $"{bytes / factor}{"KMGTPE"[power - 1]}iB");
            }
        }

        return string.Create(CultureInfo.InvariantCulture, $"{bytes}B");
    }

    private static string Format(long bytes, string format, bool usesGiB) => bytes switch
    {
        < 1 << 20 => (bytes / 1024.0).ToString(format, CultureInfo.InvariantCulture) + " KiB",
        _ when usesGiB => (bytes / (double)(1 << 30)).ToString(format, CultureInfo.InvariantCulture) + " GiB",
        _ => (bytes / (double)(1 << 20)).ToString(format, CultureInfo.InvariantCulture) + " MiB",
    };
}
