using System.Collections.Immutable;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Dispatch;

/// <summary><c>akka</c>: settings that are passed on to Akka.NET. Only Akka.NET can check them.</summary>
/// <param name="Hocon">A line for each setting, such as <c>akka.loglevel = "INFO"</c>.</param>
internal sealed record AkkaSettings(string Hocon)
{
    /// <summary>
    /// The settings that users have given, with the place where each one is set. The defaults of Keva are not among them.
    /// </summary>
    internal ImmutableArray<(string Path, ConfigurationOrigin Origin)> Given { get; private init; } = [];

    // Akka's HOCON parser does not resolve substitutions, loses values that are added with +=, and fails on include statements. So Keva
    // resolves the values before it passes them to Akka. Keva puts all simple values in quotes, even numbers. Akka reads a value the same
    // way with or without quotes.
    internal static AkkaSettings Bind(ImmutableArray<SettingValue> values) =>
        new(string.Join(
            '\n', values.Select(value => $"{value.Path} = {(value.NotSimple is null ? HoconWriter.Quote(value.Text) : value.Text)}")))
        {
            Given = [.. values.Where(value => value.Origin.Kind != OriginKind.Reference).Select(value => (value.Path, value.Origin))],
        };
}
