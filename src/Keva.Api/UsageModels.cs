namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/usage</c>: who uses the cluster, and how much. The rates are measured for one second.</summary>
/// <param name="Callers">The busiest first.</param>
/// <param name="Limits">For each shared limit, the node that is closest to it.</param>
/// <param name="Quotas">For each quota, the node that is closest to it.</param>
/// <param name="Missing">The members that have not answered.</param>
internal sealed record UsageModel(
    IReadOnlyList<CallerModel> Callers,
    IReadOnlyList<HotKeyModel> HotKeys,
    IReadOnlyList<SlowRequestModel> SlowRequests,
    IReadOnlyList<LimitModel> Limits,
    IReadOnlyList<QuotaModel> Quotas,
    IReadOnlyList<string> Missing);

/// <summary>A token, or an address whose requests have no token. Idempotency records without an owner have neither.</summary>
/// <param name="Refusals">Since the nodes have started.</param>
internal sealed record CallerModel(
    string? Token,
    string? Address,
    long RequestsPerSecond = 0,
    long BytesPerSecond = 0,
    long RefusalsPerSecond = 0,
    long Refusals = 0,
    long Connections = 0,
    long Watches = 0,
    long IdempotencyRecords = 0);

/// <param name="Key">Null if the asking token may not read the key.</param>
/// <param name="Folder">The key's first folder; empty if it has none.</param>
internal sealed record HotKeyModel(string? Key, string Folder, long RequestsPerSecond);

/// <param name="Folder">The first folder of the request's key; empty if it has none.</param>
internal sealed record SlowRequestModel(
    DateTimeOffset At,
    string Node,
    string? Token,
    string? Address,
    string Method,
    string Route,
    string Folder,
    int Status,
    long Milliseconds);

/// <summary>A limit that all callers of a node share.</summary>
/// <param name="Largest">Who holds most, in words; null if nobody holds anything.</param>
internal sealed record LimitModel(string Limit, string Node, int Percent, string? Largest, int LargestPercent);

internal sealed record QuotaModel(string Prefix, string Node, long UsedBytes, long MaxBytes);

/// <summary>The answer to <c>GET /v1/storage/folders</c>. Bytes count as they do for <c>store.max-bytes</c>.</summary>
/// <param name="Keys">All keys with the prefix, also those in no listed folder.</param>
/// <param name="Folders">The folders directly below the prefix, the largest first.</param>
/// <param name="More">Whether smaller folders are left out.</param>
/// <param name="Missing">The spaces and parts whose keys are not counted, because no replica has answered.</param>
internal sealed record FoldersModel(long Keys, long Bytes, IReadOnlyList<FolderModel> Folders, bool More, IReadOnlyList<string> Missing);

internal sealed record FolderModel(string Prefix, long Keys, long Bytes);
