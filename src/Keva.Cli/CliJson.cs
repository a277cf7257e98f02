using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Api;
using Keva.Cli.Outputs;
using Keva.Client.Operations;

namespace Keva.Cli;

/// <summary>
/// The generated JSON code for all that the program prints. Unlike <see cref="ApiJson"/>, it also writes the properties that are null.
/// </summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ActorsModel))]
[JsonSerializable(typeof(AdoptionOutput))]
[JsonSerializable(typeof(AnonymousRightsOutput))]
[JsonSerializable(typeof(BackupListOutput))]
[JsonSerializable(typeof(BackupOutput))]
[JsonSerializable(typeof(CertificatesOutput))]
[JsonSerializable(typeof(ClusterEventOutput))]
[JsonSerializable(typeof(ClusterOutput))]
[JsonSerializable(typeof(ConfigCheckOutput))]
[JsonSerializable(typeof(CounterOutput))]
[JsonSerializable(typeof(DoneOutput))]
[JsonSerializable(typeof(ForcedRemovalOutput))]
[JsonSerializable(typeof(GossipMembersOutput))]
[JsonSerializable(typeof(HistoryOutput))]
[JsonSerializable(typeof(ImportOutput))]
[JsonSerializable(typeof(JoinOutput))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(KevaSpace))]
[JsonSerializable(typeof(KeyChangeOutput))]
[JsonSerializable(typeof(KeygenOutput))]
[JsonSerializable(typeof(KeyringModel))]
[JsonSerializable(typeof(ListedKeyOutput))]
[JsonSerializable(typeof(LocksModel))]
[JsonSerializable(typeof(NewTokenModel))]
[JsonSerializable(typeof(OwnTokenModel))]
[JsonSerializable(typeof(PastValueOutput))]
[JsonSerializable(typeof(PrefixDeletionOutput))]
[JsonSerializable(typeof(ProbeModel))]
[JsonSerializable(typeof(PurgedVersionsModel))]
[JsonSerializable(typeof(QueryOutput))]
[JsonSerializable(typeof(QueueAddOutput))]
[JsonSerializable(typeof(QueueRetryOutput))]
[JsonSerializable(typeof(QueueDeleteOutput))]
[JsonSerializable(typeof(QueuesOutput))]
[JsonSerializable(typeof(ReachabilityOutput))]
[JsonSerializable(typeof(RebuildOutput))]
[JsonSerializable(typeof(RecoveryOutput))]
[JsonSerializable(typeof(RevertOutput))]
[JsonSerializable(typeof(RoundTripModel))]
[JsonSerializable(typeof(SpacesOutput))]
[JsonSerializable(typeof(SpreadOutput))]
[JsonSerializable(typeof(SpreadPlanModel))]
[JsonSerializable(typeof(StatusFailureOutput))]
[JsonSerializable(typeof(StatusOutput))]
[JsonSerializable(typeof(TokenFileOutput))]
[JsonSerializable(typeof(TokensModel))]
[JsonSerializable(typeof(TopOutput))]
[JsonSerializable(typeof(UpgradeModel))]
[JsonSerializable(typeof(UserEventRequest))]
[JsonSerializable(typeof(ValueOutput))]
[JsonSerializable(typeof(VerifyOutput))]
[JsonSerializable(typeof(VersionRulesOutput))]
[JsonSerializable(typeof(WriteOutput))]
[JsonSerializable(typeof(IEnumerable<SettingOutput>), TypeInfoPropertyName = "SettingOutputs")]
[JsonSerializable(typeof(SortedDictionary<string, SortedDictionary<string, JsonElement>>), TypeInfoPropertyName = "InfoSections")]
internal sealed partial class CliJson : JsonSerializerContext;
