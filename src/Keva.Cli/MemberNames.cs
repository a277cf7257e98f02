using System.CommandLine.Completions;

namespace Keva.Cli;

/// <summary>
/// The names of the cluster's members, for tab completion in <c>keva shell</c>. <c>keva shell</c> keeps the list up to date. In other
/// shells, such as bash, completion does not contact a node, so the list is empty.
/// </summary>
internal static class MemberNames
{
    private static volatile IReadOnlyList<string> latest = [];

    public static IEnumerable<string> Known(CompletionContext context) => latest;

    public static void Keep(IReadOnlyList<string> names) => latest = names;
}
