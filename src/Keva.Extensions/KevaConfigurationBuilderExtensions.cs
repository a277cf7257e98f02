using Keva.Extensions;

namespace Microsoft.Extensions.Configuration;

/// <summary>Adds Keva to the configuration sources of an application.</summary>
public static class KevaConfigurationBuilderExtensions
{
    /// <summary>
    /// Turns each key that begins with the prefix into a setting. With the prefix <c>app/</c>, the key <c>app/Feature/Limit</c> is the
    /// setting <c>Feature:Limit</c>. If a key changes, the setting changes, too.
    /// </summary>
    public static IConfigurationBuilder AddKeva(this IConfigurationBuilder builder, string prefix) =>
        builder.AddKeva(prefix, static _ => { });

    /// <inheritdoc cref="AddKeva(IConfigurationBuilder, string)"/>
    /// <param name="builder">The configuration of the application.</param>
    /// <param name="prefix">The key prefix.</param>
    /// <param name="addresses">
    /// The URLs of nodes, separated by commas. Null means the default of
    /// <see cref="KevaConfigurationSource.Addresses"/>.
    /// </param>
    /// <param name="optional">Whether the application can start without Keva.</param>
    public static IConfigurationBuilder AddKeva(
        this IConfigurationBuilder builder, string prefix, string? addresses = null, bool optional = false) =>
        builder.AddKeva(prefix, source =>
        {
            source.Addresses = addresses;
            source.Optional = optional;
        });

    /// <inheritdoc cref="AddKeva(IConfigurationBuilder, string)"/>
    /// <param name="builder">The configuration of the application.</param>
    /// <param name="prefix">The key prefix.</param>
    /// <param name="configure">Changes the options.</param>
    public static IConfigurationBuilder AddKeva(
        this IConfigurationBuilder builder, string prefix, Action<KevaConfigurationSource> configure)
    {
        var source = new KevaConfigurationSource(prefix);
        configure(source);
        return builder.Add(source);
    }
}
