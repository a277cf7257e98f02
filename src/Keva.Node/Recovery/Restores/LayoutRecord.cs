using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Recovery.Restores;

/// <summary>Makes a group's record of the layout, for a <see cref="CheckpointBuilder"/>.</summary>
internal static class LayoutRecord
{
    public static KeyValueRecord Create(string group, Layout layout, long revision) =>
        KeyValueRecord.Create(new RecordView(SystemKeys.Layout.Span, LayoutCodec.Encode(group, layout), revision, revision, version: 1));
}
