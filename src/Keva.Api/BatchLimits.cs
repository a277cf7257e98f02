namespace Keva.Api;

/// <summary>What one request to <c>/v1/storage/batch</c> may contain.</summary>
internal static class BatchLimits
{
    public const int MaxTransactions = 128;

    /// <summary>The <c>get</c> commands of all transactions. So a batch's answer has no more values than a single transaction's.</summary>
    public const int MaxReads = 128;
}
