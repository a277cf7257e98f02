namespace Keva.Node.Recovery.Repairs;

/// <summary>The working directory of a node that is stopped, or that stops for its step.</summary>
internal sealed record NodeDirectory(string Name, string Path)
{
    /// <summary>In an unattended recovery, only the node itself knows the path.</summary>
    public const string OwnPath = "";

    public static NodeDirectory Own(string name) => new(name, OwnPath);
}
