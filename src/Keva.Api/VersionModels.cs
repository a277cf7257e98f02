namespace Keva.Api;

/// <summary>The body of <c>PUT /v1/versions</c>.</summary>
/// <param name="Count">How many versions each key keeps; null to leave it as it is.</param>
/// <param name="MaxBytes">The budget for all versions; null to leave it as it is.</param>
internal sealed record KeepVersionsRequest(string Prefix, int? Count = null, long? MaxBytes = null);

/// <summary>The body of <c>POST /v1/versions/purge</c>. It has one of the two properties.</summary>
internal sealed record PurgeVersionsRequest(string? Key, string? Prefix);

/// <param name="Versions">How many versions all keys have now.</param>
/// <param name="UsedBytes">How much of the budget these versions take.</param>
internal sealed record VersionRuleModel(string Prefix, int Count, long MaxBytes, long Versions, long UsedBytes);

/// <summary>The answer to <c>GET /v1/versions</c>.</summary>
internal sealed record VersionRulesModel(IReadOnlyList<VersionRuleModel> Rules);

/// <param name="Purged">How many versions were removed.</param>
internal sealed record PurgedVersionsModel(int Purged);

/// <summary>The answer to <c>POST /v1/storage/revert</c>.</summary>
/// <param name="Revision">The revision of the new change.</param>
/// <param name="To">The revision of the version to which the key has returned.</param>
/// <param name="Deleted">Whether that version is a deletion, so that the key does not exist now.</param>
internal sealed record RevertedModel(long Revision, long To, bool Deleted);
