namespace Keva.Journal.Directories;

/// <summary>Tells an operator what to do if the data of a node cannot be used.</summary>
internal static class NodeReplacement
{
    /// <summary>
    /// The advice, worded so that it can be appended to an error message. It tells the operator to use <c>--join</c>. Without that option,
    /// a node that has no data, and whose settings list no other members, would start a second cluster.
    /// </summary>
    public const string Advice =
        "move the working directory away and start the node again with --join and the address of another member: "
        + "it comes back as a new member and copies the data from the others. If there is no other member, restore a backup (keva restore)";
}
