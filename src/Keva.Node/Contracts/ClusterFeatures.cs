namespace Keva.Node.Contracts;

/// <summary>What the cluster uses, as of the last entry of group 0 that this node has applied.</summary>
/// <param name="HasGroups">Whether the cluster has a space or a part. Writes then take their revisions from the clock.</param>
/// <param name="HasLayout">Whether keys have ever moved. Until then, groups get no command that needs a stored layout.</param>
internal sealed record ClusterFeatures(bool HasGroups = false, bool HasLayout = false);
