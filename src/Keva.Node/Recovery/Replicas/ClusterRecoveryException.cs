namespace Keva.Node.Recovery.Replicas;

/// <summary>This working directory cannot be used to recover a cluster. The message says why and what to do.</summary>
internal sealed class ClusterRecoveryException(string message, Exception? inner = null) : IOException(message, inner);
