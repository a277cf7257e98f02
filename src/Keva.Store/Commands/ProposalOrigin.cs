namespace Keva.Store.Commands;

/// <summary>
/// Identifies a proposal: <paramref name="Session"/> stands for one run of a replica, from its start until it stops, and
/// <paramref name="Sequence"/> is the number of the proposal in that run. The proposing node uses the origin to recognise its own command
/// among the applied commands. The origin has no effect on the state.
/// </summary>
internal readonly record struct ProposalOrigin(ulong Session, ulong Sequence);
