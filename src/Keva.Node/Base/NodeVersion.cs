namespace Keva.Node.Base;

/// <summary>The version of this program, for people to read. It includes the Git commit.</summary>
internal static partial class NodeVersion
{
    public static readonly string Text = OfBuild;
}
