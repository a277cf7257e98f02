using System.Text.Json;
using System.Text.Json.Serialization;

namespace Keva.Orleans;

/// <summary>A row of the membership table, as it is stored.</summary>
internal sealed record SiloRow(
    string Address,
    SiloStatus Status,
    int ProxyPort,
    string HostName,
    string SiloName,
    string? RoleName,
    int UpdateZone,
    int FaultZone,
    DateTime StartTime,
    DateTime IAmAliveTime,
    IReadOnlyList<SuspicionRow>? Suspicions)
{
    public static SiloRow Of(MembershipEntry entry) => new(
        entry.SiloAddress.ToParsableString(),
        entry.Status,
        entry.ProxyPort,
        entry.HostName,
        entry.SiloName,
        entry.RoleName,
        entry.UpdateZone,
        entry.FaultZone,
        entry.StartTime,
        entry.IAmAliveTime,
        entry.SuspectTimes?.ConvertAll(static vote => new SuspicionRow(vote.Item1.ToParsableString(), vote.Item2)));

    /// <param name="heartbeat">The time from the silo's other key, if that key exists.</param>
    public MembershipEntry ToEntry(DateTime? heartbeat) => new()
    {
        SiloAddress = SiloAddress.FromParsableString(Address),
        Status = Status,
        ProxyPort = ProxyPort,
        HostName = HostName,
        SiloName = SiloName,
        RoleName = RoleName,
        UpdateZone = UpdateZone,
        FaultZone = FaultZone,
        StartTime = StartTime,
        IAmAliveTime = heartbeat > IAmAliveTime ? heartbeat.Value : IAmAliveTime,
        SuspectTimes = Suspicions?.Select(static vote => Tuple.Create(SiloAddress.FromParsableString(vote.By), vote.Time)).ToList(),
    };
}

internal sealed record SuspicionRow(string By, DateTime Time);

/// <summary>A reminder, as it is stored. It repeats its grain and its name, because its key may have only their hashes.</summary>
internal sealed record ReminderRow(byte[] GrainType, byte[] GrainKey, string Name, DateTime StartAt, TimeSpan Period)
{
    public static ReminderRow Of(ReminderEntry entry) =>
        new(entry.GrainId.Type.AsSpan().ToArray(), entry.GrainId.Key.AsSpan().ToArray(), entry.ReminderName, entry.StartAt, entry.Period);

    public ReminderEntry ToEntry(long revision) => new()
    {
        GrainId = GrainId.Create(new GrainType(GrainType), new IdSpan(GrainKey)),
        ReminderName = Name,
        StartAt = StartAt,
        Period = Period,
        ETag = ServiceStore.ETagOf(revision),
    };
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(SiloRow))]
[JsonSerializable(typeof(ReminderRow))]
internal sealed partial class RowJson : JsonSerializerContext;
