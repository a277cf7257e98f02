using System.Configuration.Internal;

namespace Keva.Cli.Hosting;

/// <summary>
/// Tells .NET that the program has no XML settings. An actor system looks for such settings when it is created. Merely looking for them
/// would load .NET's code for reading XML settings. That code uses memory and keeps files open until the process ends, and the process's
/// limit of open files may be low.
/// </summary>
internal sealed class NoXmlSettings : IInternalConfigSystem
{
    // Hosts such as ASP.NET use this type to install a configuration system of their own. Its interface is public, but the type is not.
    private const string FactoryType =
        "System.Configuration.Internal.InternalConfigSettingsFactory, System.Configuration.ConfigurationManager";

    public bool SupportsUserConfig => false;

    /// <summary>Turns off XML settings for the whole process. Call this before any code tries to read them.</summary>
    public static void Use()
    {
        var factory = Type.GetType(FactoryType, throwOnError: true)!;
        ((IInternalConfigSettingsFactory)Activator.CreateInstance(factory, nonPublic: true)!)
            .SetConfigurationSystem(new NoXmlSettings(), initComplete: true);
    }

    public object? GetSection(string configKey) => null;

    public void RefreshConfig(string sectionName)
    {
        // There are no settings, so none can change.
    }
}
