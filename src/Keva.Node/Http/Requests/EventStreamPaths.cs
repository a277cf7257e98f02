namespace Keva.Node.Http.Requests;

/// <summary>The routes that answer with server-sent events.</summary>
internal static class EventStreamPaths
{
    public const string Watch = "/v1/storage/watch";
    public const string ClusterEvents = "/v1/cluster/events";
    public const string Dashboard = "/v1/dashboard";
}
