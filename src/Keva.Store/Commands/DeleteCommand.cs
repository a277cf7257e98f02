namespace Keva.Store.Commands;

/// <summary>Removes the key. If the key exists, the store's revision increases by 1; otherwise nothing changes.</summary>
internal readonly record struct DeleteCommand(ReadOnlyMemory<byte> Key) : ICommand
{
    public CommandKind Kind => CommandKind.Delete;

    public long ContentBytes => Key.Length;

    public byte[] Encode(ProposalOrigin origin) => CommandCodec.Encode(origin, this);
}
