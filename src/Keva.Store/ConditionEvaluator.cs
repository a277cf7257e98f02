using Keva.Store.Commands;

namespace Keva.Store;

/// <summary>Decides whether a condition of a transaction holds.</summary>
internal readonly struct ConditionEvaluator(RecordTable table)
{
    public static bool NeedsOnlyItsRecord(Condition condition) =>
        condition.Kind != ConditionKind.IsFirst && !(condition.Kind == ConditionKind.Compare && IsOfSession(condition.Target));

    /// <param name="condition">A condition that needs only its record.</param>
    /// <param name="record">The record of the condition's key; none if the key does not exist.</param>
    public static bool Holds(Condition condition, KeyValueRecord record)
    {
        var found = !record.IsNone;
        return condition.Kind switch
        {
            ConditionKind.RevisionIs => condition.Revision == (found ? record.ModRevision : 0),
            ConditionKind.Exists => found,
            ConditionKind.Compare when condition.Target == CompareTarget.Value =>
                found && Accepts(condition.Operator, record.Value.Span.SequenceCompareTo(condition.Value.Span)),
            ConditionKind.Compare =>
                Accepts(condition.Operator, (found ? NumberOf(record, condition.Target) : 0).CompareTo(condition.Revision)),
            _ => found && record.Value.Span.SequenceEqual(condition.Value.Span),
        };
    }

    public bool Holds(Condition condition)
    {
        var found = table.Records.TryGet(condition.Key.Span, out var record);
        if (NeedsOnlyItsRecord(condition))
        {
            return Holds(condition, found ? record : default);
        }

        return condition.Kind == ConditionKind.IsFirst
            ? found && table.FirstOf(SystemKeys.QueueOf(condition.Key.Span)) == record
            : Accepts(condition.Operator, (found ? LatestRevisionInSession(record) : 0).CompareTo(condition.Revision));
    }

    private static bool IsOfSession(CompareTarget target) => target is not
        (CompareTarget.Value or CompareTarget.Version or CompareTarget.CreateRevision or CompareTarget.ModRevision or CompareTarget.Lease);

    private static bool Accepts(CompareOperator relation, int order) => relation switch
    {
        CompareOperator.Equal => order == 0,
        CompareOperator.Greater => order > 0,
        CompareOperator.Less => order < 0,
        _ => order != 0,
    };

    private static long NumberOf(KeyValueRecord record, CompareTarget target) => target switch
    {
        CompareTarget.Version => record.Version,
        CompareTarget.CreateRevision => record.CreateRevision,
        CompareTarget.ModRevision => record.ModRevision,
        _ => Leases.IdOf(record.Lifetime.Session),
    };

    private long LatestRevisionInSession(KeyValueRecord record) => SystemKeys.IsSession(record.KeySpan, out var session)
        ? table.RecordsOf(session).Select(owned => owned.ModRevision).DefaultIfEmpty().Max()
        : 0;
}
