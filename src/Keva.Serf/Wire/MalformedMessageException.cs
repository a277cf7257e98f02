namespace Keva.Serf.Wire;

/// <summary>Thrown if bytes from the network violate the protocol. This is the only exception that the decoders throw.</summary>
internal sealed class MalformedMessageException(string message) : Exception(message);
