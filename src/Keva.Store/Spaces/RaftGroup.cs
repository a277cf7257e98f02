namespace Keva.Store.Spaces;

/// <summary>Any Raft group that has keys: group 0, a space or a part.</summary>
/// <param name="Record">The group's record in the table of spaces. Group 0 keeps that table, and has none.</param>
internal readonly record struct RaftGroup(Space? Record)
{
    /// <summary>What layouts call group 0.</summary>
    public const string MainName = "";

    public static RaftGroup Main => default;

    public bool IsMain => Record is null;

    /// <summary>A rebuilt group gets a new number, and keeps its <see cref="Name"/>.</summary>
    public uint Number => Record?.Group ?? 0;

    public string Name => Record?.Name ?? MainName;
}
