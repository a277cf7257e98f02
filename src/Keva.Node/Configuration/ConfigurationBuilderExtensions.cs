using System.Collections.Immutable;
using Keva.Node.Configuration.Providers;
using Microsoft.Extensions.Configuration;

namespace Keva.Node.Configuration;

/// <summary>Adds TOML and HOCON files to an <see cref="IConfigurationBuilder"/>.</summary>
public static class ConfigurationBuilderExtensions
{
    /// <param name="builder">The builder to which the file is added.</param>
    /// <param name="path">The path of the file, relative to the base path of the builder.</param>
    /// <param name="optional">Whether the file may be missing.</param>
    /// <param name="reloadOnChange">Whether to read the file again when it changes.</param>
    public static IConfigurationBuilder AddTomlFile(
        this IConfigurationBuilder builder,
        string path,
        bool optional = false,
        bool reloadOnChange = false) =>
        builder.Add<TomlConfigurationSource>(source =>
        {
            source.Path = path;
            source.Optional = optional;
            source.ReloadOnChange = reloadOnChange;
            source.ResolveFileProvider();
        });

    /// <param name="builder">The builder to which the file is added.</param>
    /// <param name="path">The path of the file, relative to the base path of the builder.</param>
    /// <param name="optional">Whether the file may be missing.</param>
    /// <param name="reloadOnChange">
    /// Whether to read the file again when it changes. A change to an included file does not trigger a reload.
    /// </param>
    /// <param name="environment">The variables that a substitution falls back to if the file does not define its path.</param>
    public static IConfigurationBuilder AddHoconFile(
        this IConfigurationBuilder builder,
        string path,
        bool optional = false,
        bool reloadOnChange = false,
        IReadOnlyDictionary<string, string>? environment = null) =>
        builder.Add<HoconConfigurationSource>(source =>
        {
            source.Path = path;
            source.Optional = optional;
            source.ReloadOnChange = reloadOnChange;
            source.Environment = environment ?? ImmutableDictionary<string, string>.Empty;
            source.ResolveFileProvider();
        });
}
