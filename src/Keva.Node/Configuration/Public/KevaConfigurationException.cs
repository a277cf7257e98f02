namespace Keva.Node.Hosting;

/// <summary>The options of an embedded node are not valid. The message has one line for each problem.</summary>
public sealed class KevaConfigurationException(string message) : Exception(message);
