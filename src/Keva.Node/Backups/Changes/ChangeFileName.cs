using System.Globalization;

namespace Keva.Node.Backups.Changes;

/// <summary>The name of a change file, such as <c>host1-3f9c0a1b2c3d4e5f-000017-9a1b2c3d4e5f6071-000003.changes</c>.</summary>
/// <param name="Owner">The node's name and the cluster's id.</param>
/// <param name="Backup">The number of the backup that was begun last before the file. The file is deleted with that backup.</param>
/// <param name="Chain">The random id of the chain.</param>
/// <param name="Number">The file's place in its chain, from 1.</param>
/// <param name="IsFinished">False while the file is being written, and after a crash until the node starts again.</param>
internal sealed record ChangeFileName(string Owner, long Backup, ulong Chain, long Number, bool IsFinished)
{
    private const string Finished = ".changes";
    private const string Unfinished = ".changes.new";
    private const int MaxDigits = 18;

    public string ClusterId => Owner[(Owner.LastIndexOf('-') + 1)..];

    /// <summary>Returns null unless a node could have written exactly this name.</summary>
    public static ChangeFileName? Parse(string file)
    {
        var culture = CultureInfo.InvariantCulture;
        var stem = file[..Math.Max(0, file.LastIndexOf(Finished, StringComparison.Ordinal))];
        if (stem.Split('-') is not [.. [_, _, ..] owner, { Length: <= MaxDigits } label, var id, { Length: <= MaxDigits } place]
            || !long.TryParse(label, NumberStyles.None, culture, out var backup)
            || !ulong.TryParse(id, NumberStyles.AllowHexSpecifier, culture, out var chain)
            || !long.TryParse(place, NumberStyles.None, culture, out var number))
        {
            return null;
        }

        var name = new ChangeFileName(string.Join('-', owner), backup, chain, number, file.EndsWith(Finished, StringComparison.Ordinal));
        return name.ToString() == file ? name : null;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Owner}-{Backup:000000}-{Chain:x16}-{Number:000000}{(IsFinished ? Finished : Unfinished)}");
}
