using Keva.Node.Group.Requests;
using Keva.Store.Spaces;

namespace Keva.Tests.Node.Group.Requests;

internal static class TestGatewayOptions
{
    /// <summary>The options of a gateway in a cluster without spaces, on a node that is not in quarantine.</summary>
    public static GatewayOptions Of(TimeSpan requestTimeout, TimeSpan leaderWait, long maxQueuedBytes, ulong session) =>
        new(requestTimeout, leaderWait, maxQueuedBytes, session) { QuarantineFailure = () => null, Spaces = () => SpaceTable.Empty };
}
