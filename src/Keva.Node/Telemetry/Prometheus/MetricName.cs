using System.Diagnostics.Metrics;
using System.Text;

namespace Keva.Node.Telemetry.Prometheus;

/// <summary>
/// Converts the names of metrics and labels to names that Prometheus accepts. Keva's own instruments already have such names. The names of
/// the runtime's instruments contain dots and no unit. The conversion replaces the dots and appends the unit. For example, the counter
/// <c>dotnet.gc.pause.time</c>, whose unit is seconds, becomes <c>dotnet_gc_pause_time_seconds_total</c>, the same name as in the
/// OpenTelemetry exporters.
/// </summary>
internal static class MetricName
{
    public static string Format(Instrument instrument, MetricType type)
    {
        var name = Sanitize(instrument.Name, mayHaveColon: true);
        if (UnitSuffix(instrument.Unit) is { } unit)
        {
            name = WithSuffix(name, unit, before: "_total");
        }

        return type == MetricType.Counter ? WithSuffix(name, "_total", before: "") : name;
    }

    /// <summary>Returns the name of a label. It consists of letters, digits and underscores, and does not begin with a digit.</summary>
    public static string LabelOf(string tag) => Sanitize(tag, mayHaveColon: false);

    private static string WithSuffix(string name, string suffix, string before) =>
        name.EndsWith(suffix, StringComparison.Ordinal) || (before.Length > 0 && name.EndsWith(suffix + before, StringComparison.Ordinal))
            ? name
            : name + suffix;

    /// <summary>
    /// Instruments give their units in UCUM (Unified Code for Units of Measure). A unit in braces only says what is counted, so it adds no
    /// suffix to the metric's name.
    /// </summary>
    private static string? UnitSuffix(string? unit) => unit switch
    {
        "s" => "_seconds",
        "ms" => "_milliseconds",
        "By" => "_bytes",
        "%" => "_percent",
        _ => null,
    };

    private static string Sanitize(string name, bool mayHaveColon)
    {
        var text = new StringBuilder(name.Length + 1);
        foreach (var c in name)
        {
            text.Append(char.IsAsciiLetterOrDigit(c) || c == '_' || (c == ':' && mayHaveColon) ? c : '_');
        }

        return text.Length == 0 || char.IsAsciiDigit(text[0]) ? "_" + text : text.ToString();
    }
}
