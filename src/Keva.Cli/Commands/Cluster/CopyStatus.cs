using Keva.Api;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Cluster;

/// <summary>Whether the backups would survive the loss of the nodes' disks.</summary>
/// <param name="SharesDisk">Whether each member keeps its backups on the disk of its data.</param>
internal sealed record CopyStatus(IReadOnlyList<FollowerModel> Followers, bool SharesDisk)
{
    /// <summary>Null if there is nothing to say.</summary>
    public string? Sentence => Followers.Count > 0 ? string.Join("; ", Followers.Select(Describe))
        : SharesDisk ? "none, and the backups share the data's disk. Run 'keva backup follow' on another machine"
        : null;

    /// <summary>Returns null unless a member writes backups, and is new enough to know followers.</summary>
    public static CopyStatus? Of(IEnumerable<MemberStatusLine> members)
    {
        // A member that is not ready may not have heard the latest reports.
        var writers = members.Where(member => member.Backup?.Followers is not null).OrderBy(member => member.Ready != true).ToArray();
        return writers is [var best, ..]
            ? new CopyStatus(best.Backup!.Followers!, Array.TrueForAll(writers, member => member.Backup!.SharesDisk == true))
            : null;
    }

    private static string Describe(FollowerModel follower) =>
        $"{(follower.AgeSeconds is { } age ? $"{AgeText.Format(age)} old" : "none yet")} on {follower.Name}";
}
