using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Commands.Spreading;
using Keva.Cli.Outputs;

namespace Keva.Cli;

/// <summary>
/// The types that the program reads and writes as JSON. The code for them is generated, because a native program has no reflection.
/// </summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ActorTree))]
[JsonSerializable(typeof(AdoptionOutput))]
[JsonSerializable(typeof(AnonymousAccess))]
[JsonSerializable(typeof(BackupOutput))]
[JsonSerializable(typeof(CancelMoveRequest))]
[JsonSerializable(typeof(CertificatesOutput))]
[JsonSerializable(typeof(ClusterEventModel))]
[JsonSerializable(typeof(ClusterEventOutput))]
[JsonSerializable(typeof(ClusterModel))]
[JsonSerializable(typeof(ClusterOutput))]
[JsonSerializable(typeof(ConfigCheckOutput))]
[JsonSerializable(typeof(CounterOutput))]
[JsonSerializable(typeof(DeletedKeys))]
[JsonSerializable(typeof(DoneOutput))]
[JsonSerializable(typeof(ForcedRemovalOutput))]
[JsonSerializable(typeof(ForceLeaveRequest))]
[JsonSerializable(typeof(HealthStatus))]
[JsonSerializable(typeof(ImportOutput))]
[JsonSerializable(typeof(JoinModel))]
[JsonSerializable(typeof(JoinOutput))]
[JsonSerializable(typeof(JoinRequest))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(KeyChangeOutput))]
[JsonSerializable(typeof(KeygenOutput))]
[JsonSerializable(typeof(KeyringRequest))]
[JsonSerializable(typeof(KeysModel))]
[JsonSerializable(typeof(ListedKeyOutput))]
[JsonSerializable(typeof(MadeToken))]
[JsonSerializable(typeof(MemberChangeRequest))]
[JsonSerializable(typeof(MemberList))]
[JsonSerializable(typeof(NewToken))]
[JsonSerializable(typeof(PrefixDeletionOutput))]
[JsonSerializable(typeof(QueryLine))]
[JsonSerializable(typeof(QueryOutput))]
[JsonSerializable(typeof(QueryRequest))]
[JsonSerializable(typeof(ReachabilityOutput))]
[JsonSerializable(typeof(RebuildOutput))]
[JsonSerializable(typeof(RebuildRequest))]
[JsonSerializable(typeof(RecoveryOutput))]
[JsonSerializable(typeof(RemovalModel))]
[JsonSerializable(typeof(RoundTripModel))]
[JsonSerializable(typeof(SpacesOutput))]
[JsonSerializable(typeof(SpreadPlanModel))]
[JsonSerializable(typeof(SpreadWish))]
[JsonSerializable(typeof(StatusFailureOutput))]
[JsonSerializable(typeof(StatusOutput))]
[JsonSerializable(typeof(TokenFileOutput))]
[JsonSerializable(typeof(TokenList))]
[JsonSerializable(typeof(UpgradeModel))]
[JsonSerializable(typeof(UserEventRequest))]
[JsonSerializable(typeof(ValueOutput))]
[JsonSerializable(typeof(VerifyOutput))]
[JsonSerializable(typeof(WarningsModel))]
[JsonSerializable(typeof(WriteOutput))]
[JsonSerializable(typeof(IEnumerable<SettingOutput>), TypeInfoPropertyName = "SettingOutputs")]
[JsonSerializable(typeof(SortedDictionary<string, SortedDictionary<string, JsonElement>>), TypeInfoPropertyName = "InfoSections")]
internal sealed partial class CliJson : JsonSerializerContext;
