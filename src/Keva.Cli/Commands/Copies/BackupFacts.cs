using System.Globalization;
using Keva.Node.Copies;

namespace Keva.Cli.Commands.Copies;

/// <summary>Describes a complete backup. The text output and the JSON output contain the same facts.</summary>
internal sealed record BackupFacts(BackupDescription Description, long Keys, long Length)
{
    public object ToJson(string file) => new
    {
        file,
        cluster = Description.Cluster,
        cluster_id = Description.ClusterId,
        node = Description.Node,
        time = Description.Time,
        revision = Description.Revision,
        keys = Keys,
        bytes = Length,
    };

    public string ToText() =>
        string.Create(CultureInfo.InvariantCulture, $"revision {Description.Revision}: {Keys} keys, {ProgressLine.SizeOf(Length)}");
}
