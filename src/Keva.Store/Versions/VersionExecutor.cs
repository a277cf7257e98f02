using System.Text;
using Keva.Store.Spaces;

namespace Keva.Store.Versions;

/// <summary>Carries out a <see cref="VersionCommand"/>.</summary>
/// <param name="revision">The revision that the changes get.</param>
internal readonly struct VersionExecutor(RecordTable table, long revision)
{
    /// <summary>A rule's keys must be in group 0 and stay there, and no key may have two rules.</summary>
    public static bool Fits(SpaceTable spaces, VersionCommand? command) => command switch
    {
        null => false,
        VersionCommand.Keep keep => MayKeep(spaces, keep.Rule),
        _ => true,
    };

    /// <summary>Call this only if the command <see cref="Fits"/>. Returns whether it has changed something.</summary>
    /// <param name="result">The record of the rule that was written or removed.</param>
    /// <param name="deleted">Grows by the number of removed versions.</param>
    public bool Execute(VersionCommand command, out KeyValueRecord result, ref int deleted)
    {
        result = default;
        var before = table.Records.CountOf(KeyInterval.ForPrefix(SystemKeys.Versions));
        switch (command)
        {
            case VersionCommand.Keep { Rule: var rule }:
                table.Set(SystemKeys.VersionRule(rule.PrefixBytes.Span), rule.Encode(), default, revision, out result);
                Trim(rule);
                break;
            case VersionCommand.Drop { Prefix: var prefix } when table.Derived.Spaces.VersionRules.Named(prefix) is { } dropped:
                table.Versions.PurgedKeys = [dropped.Keys];
                table.RemovePrefix(VersionKeys.OfPrefix(Encoding.UTF8.GetBytes(prefix)), revision);
                result = table.Remove(SystemKeys.VersionRule(Encoding.UTF8.GetBytes(prefix)), KeyChangeKind.Deleted, revision);
                break;
            case VersionCommand.Purge { Key: var key } purge:
                table.Versions.PurgedKeys = KeysUnderRules(purge);
                table.RemovePrefix(purge.IsPrefix ? VersionKeys.OfPrefix(key.Span) : VersionKeys.OfKey(key.Span), revision);
                break;
        }

        var removed = before - table.Records.CountOf(KeyInterval.ForPrefix(SystemKeys.Versions));
        deleted += removed;
        return removed > 0 || !result.IsNone;
    }

    private static bool MayKeep(SpaceTable spaces, VersionRule rule)
    {
        if (spaces.IsInRepair || !spaces.Layout.StaysInMain(rule.Keys))
        {
            return false;
        }

        // A rule with the same prefix is no obstacle, because the new rule replaces it.
        var rules = spaces.VersionRules;
        if (rules.Overlapping(rule.PrefixBytes).Any(other => other.Prefix != rule.Prefix))
        {
            return false;
        }

        return rules.All.Count(other => other.Prefix != rule.Prefix) < VersionRules.MaxCount;
    }

    private KeyInterval[] KeysUnderRules(VersionCommand.Purge purge)
    {
        var named = purge.IsPrefix ? KeyInterval.ForPrefix(purge.Key) : KeyInterval.ForKey(purge.Key);
        return [.. table.Derived.Spaces.VersionRules.All.Select(rule => rule.Keys.Intersect(named).Copy()).Where(keys => !keys.IsEmpty)];
    }

    private void Trim(VersionRule rule)
    {
        var rest = KeyInterval.ForPrefix(VersionKeys.OfPrefix(rule.PrefixBytes.Span));
        while (table.Records.FirstIn(rest) is { IsNone: false } first)
        {
            if (VersionKeys.Parse(first.KeySpan) is not { } version)
            {
                break;
            }

            var versions = KeyInterval.ForPrefix(VersionKeys.OfKey(version.Key));
            table.Versions.TrimKey(rule, versions, revision);
            rest = rest with { Start = versions.End };
        }

        table.Versions.TrimToBudget(rule, revision);
    }
}
