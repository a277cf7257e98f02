using Akka.Actor;
using Keva.Node.Configuration;

namespace Keva.Node.Hosting.Settings;

/// <summary>
/// Refuses a version of Akka.NET on which a node cannot run. Akka.NET 1.6 changes the type of <c>UniqueAddress.Uid</c>, so the node would
/// fail with a <see cref="MissingMethodException"/>. This class must call no member of Akka.NET.
/// </summary>
internal static class AkkaVersionRule
{
    private static readonly Version FirstUnsupported = new(1, 6);

    // Each of Akka.NET's other packages needs at least its own version of this assembly.
    public static ConfigurationProblem? FindProblem()
    {
        var version = typeof(ActorSystem).Assembly.GetName().Version;
        if (version is null || version < FirstUnsupported)
        {
            return null;
        }

        return new ConfigurationProblem(
            new ConfigurationOrigin(OriginKind.Reference, $"Akka.NET {version.ToString(fieldCount: 3)}"),
            "this release of Keva runs a node only on Akka.NET 1.5; use version 1.5 of all Akka packages, "
            + "or run Keva as a separate server");
    }
}
