using System.Globalization;
using Keva.Node.Configuration.Hocon;

namespace Keva.Node.Base.Text;

/// <summary>Formats a number of bytes for people.</summary>
internal static class RoundedSize
{
    /// <summary>For sentences: <c>2048 MiB</c>.</summary>
    public static string Format(long bytes) => Format(bytes, "0.#", usesGiB: bytes >= 10L << 30);

    /// <summary>For tables and progress lines: <c>2.0 GiB</c>.</summary>
    public static string Short(long bytes) =>
        bytes < 1 << 10 ? string.Create(CultureInfo.InvariantCulture, $"{bytes} B") : Format(bytes, "0.0", usesGiB: bytes >= 1 << 30);

    /// <summary>For disk space: <c>2,048 MiB</c>. Sizes below 1 MiB are exact.</summary>
    public static string InWholeMiB(long bytes) => bytes < 1 << 20 ? ByteSizeFormat.Render(bytes) : Format(bytes, "#,0", usesGiB: false);

    private static string Format(long bytes, string format, bool usesGiB) => bytes switch
    {
        < 1 << 20 => (bytes / 1024.0).ToString(format, CultureInfo.InvariantCulture) + " KiB",
        _ when usesGiB => (bytes / (double)(1 << 30)).ToString(format, CultureInfo.InvariantCulture) + " GiB",
        _ => (bytes / (double)(1 << 20)).ToString(format, CultureInfo.InvariantCulture) + " MiB",
    };
}
