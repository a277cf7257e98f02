namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// A Keva cluster on this machine. Environment variables and arguments of this resource apply to all nodes, and <c>WaitFor</c> waits until
/// any node serves. In the dashboard, this resource is the first node, and the other nodes are its children.
/// </summary>
/// <param name="name">The name of the cluster in the app host.</param>
/// <param name="command">The <c>keva</c> program.</param>
/// <param name="directory">The directory for the data of all nodes.</param>
public sealed class KevaResource(string name, string command, string directory)
    : ExecutableResource(name, command, directory), IResourceWithConnectionString
{
    internal const string EndpointName = "http";

    private readonly List<ExecutableResource> nodes = [];

    /// <summary>The addresses of all nodes, separated by commas. Applications read them through <c>AddKevaClient</c>.</summary>
    public ReferenceExpression ConnectionStringExpression
    {
        get
        {
            var addresses = new ReferenceExpressionBuilder();
            foreach (var node in nodes)
            {
                addresses.AppendLiteral(addresses.IsEmpty ? "" : ",");
                addresses.AppendFormatted(new EndpointReference(node, EndpointName));
            }

            return addresses.Build();
        }
    }

    internal IReadOnlyList<IResource> Nodes => nodes;

    internal void Add(ExecutableResource node) => nodes.Add(node);
}
