namespace Keva.Store;

/// <summary>
/// A rule of the state machine was violated. Examples are entries out of order, a committed entry that cannot be read,
/// and a tree whose keys are out of order. The node must stop, because otherwise its state could differ from that of
/// the other replicas.
/// </summary>
internal sealed class StoreInvariantException(string message) : Exception(message);
