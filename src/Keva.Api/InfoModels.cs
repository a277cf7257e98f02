namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/info</c>, with the sections of Serf's <c>info</c> command.</summary>
internal sealed record InfoModel(
    AgentInfoModel Agent,
    IReadOnlyDictionary<string, string> EventHandlers,
    RuntimeInfoModel Runtime,
    SerfInfoModel Serf,
    IReadOnlyDictionary<string, string> Tags);

internal sealed record AgentInfoModel(string Name);

internal sealed record RuntimeInfoModel(string Arch, int CpuCount, string KevaVersion, string Os, string Version);

internal sealed record SerfInfoModel(
    long Dropped,
    bool Encrypted,
    ulong EventTime,
    int Failed,
    int HealthScore,
    int Left,
    long MalformedPeers,
    ulong MemberTime,
    int Members,
    ulong QueryTime,
    long RefusedMessages);
