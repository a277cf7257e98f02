namespace Keva.Store.Commands;

/// <summary>Sets the value of the key, whether or not the key exists. Always increases the store's revision by 1.</summary>
internal readonly record struct SetCommand(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value) : ICommand
{
    public CommandKind Kind => CommandKind.Set;

    public long ContentBytes => Key.Length + Value.Length;

    public byte[] Encode(ProposalOrigin origin) => CommandCodec.Encode(origin, this);
}
