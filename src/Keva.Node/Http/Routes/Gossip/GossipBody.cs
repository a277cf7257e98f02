using Keva.Node.Gateway;
using Keva.Node.Http.Requests;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary>The bodies that the routes for gossip take.</summary>
internal static class GossipBody
{
    private const int MaxBytes = 64 * 1024;

    public static readonly JsonBodyRules BodyRules = new(MaxBytes)
    {
        TooLong = new KevaFailure(KevaError.ValueTooLarge, $"The body is longer than the {MaxBytes} bytes that are allowed.", MaxBytes),
        ChecksPreconditions = true,
    };
}
