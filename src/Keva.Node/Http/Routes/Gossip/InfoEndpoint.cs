using System.Collections.ObjectModel;
using System.Runtime.InteropServices;
using Keva.Api;
using Keva.Node.Base;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary>
/// <c>GET /v1/info</c>: returns those fields of Serf's <c>info</c> command that apply to Keva, in the same sections as Serf.
/// </summary>
internal sealed class InfoEndpoint(IGossipService gossip)
{
    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return failure;
        }

        var view = await gossip.GetViewAsync(exchange.Aborted);
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoCache;
        await exchange.SendJsonAsync(ToModel(view), ApiJson.Default.InfoModel);
        return null;
    }

    private static InfoModel ToModel(GossipView view) => new(
        Agent: new AgentInfoModel(view.Name),
        EventHandlers: ReadOnlyDictionary<string, string>.Empty,
        Runtime: new RuntimeInfoModel(
            Arch: ArchitectureName(),
            CpuCount: Environment.ProcessorCount,
            KevaVersion: NodeVersion.Text,
            Os: OperatingSystemName(),
            Version: RuntimeInformation.FrameworkDescription),
        Serf: new SerfInfoModel(
            Dropped: view.Dropped,
            Encrypted: view.IsEncrypted,
            EventTime: view.Clocks.Events,
            Failed: view.Members.Count(member => member.Status == GossipStatus.Failed),
            HealthScore: view.HealthScore,
            Left: view.Members.Count(member => member.Status == GossipStatus.Left),
            MalformedPeers: view.MalformedPeers,
            MemberTime: view.Clocks.Members,
            Members: view.Members.Count,
            QueryTime: view.Clocks.Queries,
            RefusedMessages: view.RefusedMessages),
        Tags: GossipModels.Sorted(view.Members.Where(member => member.Name == view.Name).Take(1).SelectMany(member => member.Tags)));

    /// <summary>The architecture, by the name that HashiCorp's <c>serf</c> command uses.</summary>
    private static string ArchitectureName() => RuntimeInformation.OSArchitecture switch
    {
        Architecture.X64 => "amd64",
        Architecture.X86 => "386",
        Architecture.Arm64 => "arm64",
        var other => other.ToString().ToLowerInvariant(),
    };

    private static string OperatingSystemName()
    {
        if (OperatingSystem.IsLinux())
        {
            return "linux";
        }

        if (OperatingSystem.IsMacOS())
        {
            return "darwin";
        }

        return OperatingSystem.IsWindows() ? "windows" : RuntimeInformation.OSDescription;
    }
}
