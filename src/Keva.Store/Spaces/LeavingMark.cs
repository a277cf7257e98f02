namespace Keva.Store.Spaces;

/// <summary>The record that marks a member as about to leave. Each request to remove the member writes the record again.</summary>
/// <param name="AbandonsSpaces">Whether the operator accepts that spaces lose their majority. The record then has a value.</param>
/// <param name="Expires">Whether the record has a time to live.</param>
internal readonly record struct LeavingMark(ulong Node, long Revision, bool AbandonsSpaces, bool Expires);
