namespace Keva.Store.Commands;

/// <summary>
/// A change of the store that goes through the log. Each command type declares its own kind, size and encoding, so that they are defined in
/// one place. The log, the gateway and the simulator use these declarations.
/// </summary>
internal interface ICommand
{
    CommandKind Kind { get; }

    /// <summary>The total size of the keys and values in the command.</summary>
    long ContentBytes { get; }

    /// <summary>Returns the payload of the command's log entry, in the format that <see cref="CommandCodec"/> describes.</summary>
    /// <exception cref="ArgumentException">A key in the command is empty.</exception>
    byte[] Encode(ProposalOrigin origin);
}
