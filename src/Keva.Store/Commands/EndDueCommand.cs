namespace Keva.Store.Commands;

/// <summary>
/// Removes records that have expired. An expired session ends, so the records that belong to it are removed, too. All these changes have
/// the same revision. One command removes only a limited number of expired records; if more records have expired, another command must
/// follow.
/// </summary>
/// <param name="Time">The leader's time, in milliseconds since 1970.</param>
internal readonly record struct EndDueCommand(long Time) : ICommand
{
    public CommandKind Kind => CommandKind.EndDue;

    public long ContentBytes => 0;

    public byte[] Encode(ProposalOrigin origin) => CommandCodec.Encode(origin, this);
}
