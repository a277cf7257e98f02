using System.Net;

namespace Keva.Serf.Queries;

/// <summary>A query that this node has received.</summary>
/// <param name="From">The name of the node that asks.</param>
/// <param name="ReplyTo">The address to which answers go.</param>
/// <param name="RelayFactor">How many other nodes relay a copy of each answer.</param>
/// <param name="Deadline">When the query closes. Later answers are ignored.</param>
internal sealed record ReceivedQuery(
    QueryId Id, string Name, byte[] Payload, string From, IPEndPoint ReplyTo, byte RelayFactor, TimeSpan Deadline);
