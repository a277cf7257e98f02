using Keva.Store.Commands;

namespace Keva.Store;

/// <summary>Decides whether a condition of a transaction holds.</summary>
internal readonly struct ConditionCheck(RecordTable table)
{
    public bool Holds(Condition condition)
    {
        var found = table.Records.TryGet(condition.Key.Span, out var record);
        return condition.Kind switch
        {
            ConditionKind.RevisionIs => condition.Revision == (found ? record.ModRevision : 0),
            ConditionKind.Exists => found,
            ConditionKind.IsFirst => found && table.FirstOf(SystemKeys.QueueOf(condition.Key.Span)) == record,
            ConditionKind.Compare when condition.Target == CompareTarget.Value =>
                found && Accepts(condition.Operator, record.Value.Span.SequenceCompareTo(condition.Value.Span)),
            ConditionKind.Compare =>
                Accepts(condition.Operator, (found ? NumberOf(record, condition.Target) : 0).CompareTo(condition.Revision)),
            _ => found && record.Value.Span.SequenceEqual(condition.Value.Span),
        };
    }

    private static bool Accepts(CompareOperator relation, int order) => relation switch
    {
        CompareOperator.Equal => order == 0,
        CompareOperator.Greater => order > 0,
        CompareOperator.Less => order < 0,
        _ => order != 0,
    };

    private long NumberOf(KeyValueRecord record, CompareTarget target) => target switch
    {
        CompareTarget.Version => record.Version,
        CompareTarget.CreateRevision => record.CreateRevision,
        CompareTarget.ModRevision => record.ModRevision,
        CompareTarget.Lease => Leases.IdOf(record.Lifetime.Session),
        _ => SystemKeys.IsSession(record.KeySpan, out var session)
            ? table.RecordsOf(session).Select(owned => owned.ModRevision).DefaultIfEmpty().Max()
            : 0,
    };
}
