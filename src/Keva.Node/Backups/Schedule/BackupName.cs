using System.Globalization;
using Keva.Node.Gateway;

namespace Keva.Node.Backups.Schedule;

/// <summary>The file name of a scheduled backup, such as <c>host1-3f9c0a1b2c3d4e5f-000017-20261122T031500Z.backup</c>.</summary>
/// <param name="Owner">The node's name and the cluster's id.</param>
/// <param name="Number">Orders the owner's backups. Their times cannot do that, because clocks jump.</param>
internal sealed record BackupName(string Owner, long Number, DateTimeOffset Time, string Extension)
{
    /// <summary>A checked backup with all Raft groups.</summary>
    public const string Complete = ".backup";

    /// <summary>A checked backup that lacks a space or a part.</summary>
    public const string Partial = ".partial";

    /// <summary>A file that is being written, or that a crash has left.</summary>
    public const string Unfinished = ".new";

    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const int MaxDigits = 18;

    public bool IsComplete => Extension == Complete;

    public static string OwnerOf(ClusterView view) => $"{view.SelfName}-{view.ClusterId}";

    /// <summary>Returns null unless the owner could have written exactly this name.</summary>
    public static BackupName? Parse(string file, string owner)
    {
        var culture = CultureInfo.InvariantCulture;
        if (!file.StartsWith(owner, StringComparison.Ordinal)
            || file[owner.Length..].Split(['-', '.'], count: 4) is not ["", { Length: <= MaxDigits } digits, var stamp, var extension]
            || !long.TryParse(digits, NumberStyles.None, culture, out var number)
            || !DateTimeOffset.TryParseExact(stamp, TimeFormat, culture, DateTimeStyles.AssumeUniversal, out var time))
        {
            return null;
        }

        var name = new BackupName(owner, number, time, "." + extension);
        return name.Extension is Complete or Partial or Unfinished && name.ToString() == file ? name : null;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Owner}-{Number:000000}-{Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}{Extension}");
}
