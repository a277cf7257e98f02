using Spectre.Console;
using Spectre.Console.Rendering;

namespace Keva.Cli.Printing;

/// <summary>Prints tables and other styled text to the standard output. A pipe or a file gets the text without escape codes.</summary>
internal static class StyledOutput
{
    public static IAnsiConsole Target { get; } = AnsiConsole.Create(CreateSettings());

    /// <summary>Whether a command can replace what it has printed.</summary>
    public static bool CanRedraw => !Console.IsOutputRedirected && Target.Profile.Capabilities.Ansi;

    public static void Write(IRenderable content) => Target.Write(content);

    private static AnsiConsoleSettings CreateSettings()
    {
        if (!Console.IsOutputRedirected)
        {
            return new AnsiConsoleSettings();
        }

        // Spectre.Console looks only at environment variables. Its enrichers would turn the codes on again on a build server.
        return new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No,
            ColorSystem = ColorSystemSupport.NoColors,
            Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
        };
    }
}
