namespace Keva.Node.Contracts.Messages;

/// <summary>
/// Finish the waiting requests, and refuse new ones. Sent after <see cref="PrepareToStop"/>. The answer is
/// <see cref="NodeStopped"/>.
/// </summary>
internal sealed record StopNode
{
    public static readonly StopNode Instance = new();
}

/// <summary>The node has finished everything that it must do before its process ends.</summary>
internal sealed record NodeStopped
{
    public static readonly NodeStopped Instance = new();
}

/// <summary>
/// The node must stop, but not because of a bug. The exception's message fully explains why, so a stack trace would not help.
/// </summary>
internal abstract class NodeEndException(string message) : Exception(message);

/// <summary>The node cannot start with the content of its working directory. The message says what to do.</summary>
internal sealed class NodeStartException(string message) : NodeEndException(message);
