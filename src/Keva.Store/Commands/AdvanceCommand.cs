namespace Keva.Store.Commands;

/// <summary>Raises the store's revision to at least this one, and changes no key. So several Raft groups can share one order.</summary>
internal readonly record struct AdvanceCommand(long Revision) : ICommand
{
    /// <summary>No store reaches this revision, and adding to it cannot overflow.</summary>
    public const long MaxRevision = long.MaxValue / 4;

    public CommandKind Kind => CommandKinds.Advance;

    public long ContentBytes => 0;

    public byte[] Encode(ProposalOrigin origin) => CommandCodec.Encode(origin, this);
}
