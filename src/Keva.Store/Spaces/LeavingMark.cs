namespace Keva.Store.Spaces;

/// <summary>The record that marks a member as about to leave. Each request to remove the member writes the record again.</summary>
internal readonly record struct LeavingMark(ulong Node, long Revision);
