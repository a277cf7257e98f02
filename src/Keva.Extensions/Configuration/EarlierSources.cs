using Microsoft.Extensions.Configuration;

namespace Keva.Extensions.Configuration;

/// <summary>
/// Reads settings from the sources that were added before Keva's source. Keva's source needs settings such as the nodes' addresses before
/// the application's configuration is fully built.
/// </summary>
internal static class EarlierSources
{
    /// <summary>Returns the values of the settings; null for each one that no source has.</summary>
    /// <param name="source">The first source to leave out; null for none.</param>
    public static string?[] Read(IConfigurationBuilder builder, IConfigurationSource? source, params string[] keys)
    {
        // A ConfigurationManager has already loaded the earlier sources.
        if (builder is IConfiguration loaded)
        {
            return [.. keys.Select(key => loaded[key])];
        }

        var values = new string?[keys.Length];
        foreach (var earlier in builder.Sources.TakeWhile(other => !ReferenceEquals(other, source)).Reverse())
        {
            if (!values.Contains(null))
            {
                break;
            }

            ReadOne(earlier, builder, keys, values);
        }

        return values;
    }

    private static void ReadOne(IConfigurationSource source, IConfigurationBuilder builder, string[] keys, string?[] values)
    {
        switch (source)
        {
            case ChainedConfigurationSource { Configuration: { } chained }:
                // Read the chained configuration directly. A provider built for it could dispose of that configuration, which this class
                // does not own.
                Fill(values, i => chained[keys[i]]);
                break;
            case StreamConfigurationSource or KevaConfigurationSource:
                // Skip these sources. A stream can be read only once, and its own provider must do that. A Keva source cannot supply the
                // addresses that are needed to reach Keva.
                break;
            default:
                var provider = source.Build(builder);
                try
                {
                    provider.Load();
                    Fill(values, i => provider.TryGet(keys[i], out var value) ? value : null);
                }
                finally
                {
                    (provider as IDisposable)?.Dispose();
                }

                break;
        }
    }

    private static void Fill(string?[] values, Func<int, string?> find)
    {
        for (var i = 0; i < values.Length; i++)
        {
            values[i] ??= find(i);
        }
    }
}
