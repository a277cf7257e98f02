namespace Keva.Store.Commands;

/// <summary>A command whose body has not been read yet.</summary>
/// <param name="Origin">Identifies the proposal.</param>
/// <param name="Kind">Says which method of <see cref="CommandCodec"/> reads the body.</param>
/// <param name="Body">Points into the payload.</param>
internal readonly record struct CommandEnvelope(ProposalOrigin Origin, CommandKind Kind, ReadOnlyMemory<byte> Body)
{
    /// <inheritdoc cref="CommandCodec.UseFastHash"/>
    internal bool UsesFastHash { get; init; }

    /// <inheritdoc cref="CommandCodec.DropRepeatsFirst"/>
    internal bool DropsRepeatsFirst { get; init; }

    /// <summary>Null if the command names no author.</summary>
    internal CommandTrailer? Trailer { get; init; }
}
