namespace Keva.Journal.Directories;

/// <summary>
/// The node has founded its cluster alone, only because its directory was empty, and the cluster has never had another member.
/// </summary>
/// <param name="ClaimedBy">
/// The address of a node that expects a member of another cluster in this node's place; null if no such node has appeared.
/// </param>
internal sealed record ImplicitFounding(string? ClaimedBy = null);
