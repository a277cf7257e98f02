using System.Globalization;
using Keva.Node.Base.Text;
using Keva.Node.Memory;
using Keva.Node.Memory.Usage;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns before the node's clients reach a limit that they share, and names the caller that holds most.</summary>
internal sealed class SharedLimitRule : IWarningRule
{
    private const double Threshold = 0.8;

    // A burst of requests may fill a limit for a moment.
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(2);

    private readonly ConditionTimer timer = new();

    public string Code => "shared_limit";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var near = measurements.Limits.Where(use => use.Share >= Threshold).ToArray();
        var elapsed = timer.Update(near.Length > 0, measurements.Now);
        if (elapsed < MinDuration)
        {
            return null;
        }

        return new Finding(
            string.Join(' ', near.Select(Describe)),
            "At the limit, the largest holder gets 429 busy, and the others use a reserve. keva top shows more.");
    }

    private static string Describe(LimitUse use) => string.Create(
        CultureInfo.InvariantCulture,
        $"Clients use {(int)(100 * use.Share)} % of the limit on {use.Name.Replace('_', ' ')}. "
        + $"The largest holder is {use.Largest}, with {(int)(100 * use.LargestShare)} %.");
}

/// <summary>Warns before a prefix reaches its quota, and while it is there.</summary>
internal sealed class FillingQuotaRule : IWarningRule
{
    public string Code => "quota_almost_full";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var texts = measurements.Quotas
            .Where(one => one.UsedBytes >= ThresholdOf(one.Quota) * one.Quota.MaxBytes)
            .Select(one => string.Create(
                CultureInfo.InvariantCulture,
                $"'{one.Quota.Prefix}' takes {100 * one.UsedBytes / one.Quota.MaxBytes} % "
                + $"of its quota of {SizeText.Format(one.Quota.MaxBytes)}."))
            .ToArray();
        if (texts.Length == 0)
        {
            return null;
        }

        return new Finding(
            $"{string.Join(' ', texts)} At its quota, a prefix gets 507 store_full for writes that add data.",
            "Delete keys, or raise store.quotas on all nodes. keva top --prefix shows what is large.");

        double ThresholdOf(Quota quota) =>
            quota.EvictableAmong(measurements.EvictPrefixes).IsEmpty ? FillingStoreRule.Threshold : FillingStoreRule.ThresholdWithEviction;
    }
}

/// <summary>Warns on the leader if a member has other quotas.</summary>
internal sealed class OtherQuotasRule : IWarningRule
{
    public string Code => "quotas_differ";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var others = measurements.View.Members.Where(member => member.HasOtherQuotas).Select(member => member.Name).ToArray();
        if (others.Length == 0)
        {
            return null;
        }

        return new Finding(
            $"store.quotas differs between this node and {NameList.Join(others)}.",
            "Give all nodes the same quotas. A Raft group enforces only the prefixes that its leader knows.");
    }
}

/// <summary>Warns if a token that is in use on this node will expire soon.</summary>
internal sealed class TokenExpiryRule : IWarningRule
{
    private const int MaxShown = 5;

    private static readonly TimeSpan WarningPeriod = TimeSpan.FromDays(7);

    // A token for a shorter time is meant to run out.
    private static readonly TimeSpan MinLifetime = TimeSpan.FromDays(14);

    public string Code => "token_ends";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var texts = measurements.UsedTokens
            .Where(token => token.ExpiresAt - token.CreatedAt >= MinLifetime && token.ExpiresAt - measurements.WallClock < WarningPeriod)
            .OrderBy(token => token.ExpiresAt)
            .Take(MaxShown)
            .Select(token => string.Create(
                CultureInfo.InvariantCulture,
                $"{Caller.Describe(token.Name)} at {token.ExpiresAt!.Value.UtcDateTime:yyyy-MM-dd HH:mm} UTC"))
            .ToArray();
        if (texts.Length == 0)
        {
            return null;
        }

        return new Finding(
            $"Tokens that clients use will expire: {string.Join(", ", texts)}.",
            "Give their clients new tokens (keva token create), and then revoke the old ones.");
    }
}
