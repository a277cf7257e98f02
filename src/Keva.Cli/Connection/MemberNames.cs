using System.CommandLine.Completions;

namespace Keva.Cli.Connection;

/// <summary>
/// The names of the cluster's members, for tab completion in <c>keva shell</c>. <c>keva shell</c> keeps the list up to date. In other
/// shells, such as bash, completion does not contact a node, so the list is empty.
/// </summary>
internal static class MemberNames
{
    private static volatile IReadOnlyList<string> latest = [];

    public static IEnumerable<string> Known(CompletionContext context) => latest;

    public static void Update(IReadOnlyList<string> names) => latest = names;

    /// <summary>The host and port in an address such as <c>akka.tcp://keva@host:3700</c> or <c>http://host:3800/</c>.</summary>
    public static string HostAndPortOf(string address) =>
        address.Contains("://", StringComparison.Ordinal) && Uri.TryCreate(address, UriKind.Absolute, out var url)
            ? url.Authority
            : address;
}
