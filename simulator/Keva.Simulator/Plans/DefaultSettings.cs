using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;

namespace Keva.Simulator.Plans;

/// <summary>The default settings of a node.</summary>
internal static class DefaultSettings
{
    public static NodeSettings Value { get; } = With([]);

    /// <param name="overrides">Settings as for <c>--set</c>.</param>
    public static NodeSettings With(IReadOnlyList<string> overrides)
    {
        var result = SettingsLoader.Load(new StartOptions { Set = overrides });
        return result.Settings
            ?? throw new InvalidOperationException($"the settings are wrong: {string.Join("; ", result.Problems)}");
    }
}
