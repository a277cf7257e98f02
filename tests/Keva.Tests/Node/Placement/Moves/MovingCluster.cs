using System.Text;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Placement.Moves;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Placement.Moves;

/// <summary>One real state machine for each Raft group, and a real mover. The test decides when the mover's requests arrive.</summary>
internal sealed class MovingCluster
{
    private const int PageBytes = 200;

    private readonly Dictionary<string, StoreReplica> groups = new(StringComparer.Ordinal) { [""] = new() };
    private readonly MoverRequests requests;
    private readonly Mover mover;
    private TimeSpan now;

    public MovingCluster()
    {
        requests = new MoverRequests((round, group, request) => InFlight.Add((round, group, request)));
        mover = new Mover(requests, PageBytes, _ => true);
    }

    public List<(long Round, string Group, object Request)> InFlight { get; } = [];

    public SpaceTable Table => this[""].Machine.Spaces;

    public Layout Layout => Table.Layout;

    public IEnumerable<StoreReplica> Groups => groups.Values;

    /// <summary>All records of users, from all groups.</summary>
    public KeyValueRecord[] Records =>
    [
        .. Groups.SelectMany(group => group.Machine.From(default)).Where(record => !SystemKeys.Contains(record.KeySpan))
            .OrderBy(record => Encoding.UTF8.GetString(record.KeySpan), StringComparer.Ordinal),
    ];

    public StoreReplica this[string group] => groups[group];

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static Transaction Set(params string[] keys) =>
        new([], [.. keys.Select(key => TransactionStep.Set(Bytes(key), Bytes(key)))], []);

    public ApplyResult Apply(string group, Transaction transaction) => this[group].Apply(transaction.Encode(default));

    /// <summary>Sends the transaction to the group of its first key.</summary>
    public ApplyResult Route(Transaction transaction) => Apply(Layout.OwnerOf(transaction.FirstKey.Span), transaction);

    public void Spread(int parts, string prefix = "", string together = "") =>
        Want(LayoutPlanner.Spread(Layout.Rules, prefix, together, parts, keep: []));

    public void Want(LayoutRules rules)
    {
        var missing = rules.Map.Groups.Where(name => !groups.ContainsKey(name)).ToArray();
        var plan = new LayoutChange.Plan(Layout.Rules, rules, [.. missing.Select(name => new NewGroup(name, default))], 3, 0);
        Assert.Equal(TransactionRefusal.None, Apply("", plan.ToTransaction()).Transaction!.Refusal);
        Array.ForEach(missing, name => groups[name] = new StoreReplica(new StateMachine(Table.Named(name)!.Start)));
    }

    public void Tick(bool leads = true) => mover.Tick(Table, leads, now += TimeSpan.FromMilliseconds(20));

    /// <summary>Refuses all requests in flight without applying them.</summary>
    public void Refuse(KevaFailure failure)
    {
        InFlight.ForEach(one => requests.OnAnswer(new MoverAnswer(one.Round, one.Group, new WriteOutcome(failure, 0, false, default))));
        InFlight.Clear();
    }

    /// <summary>Refuses all requests in flight, and lets the mover act before any time passes.</summary>
    public void RefuseAll(KevaFailure failure)
    {
        Refuse(failure);
        mover.Tick(Table, leads: true, now);
    }

    public void Deliver(int index, bool answers = true)
    {
        var (round, group, request) = InFlight[index];
        InFlight.RemoveAt(index);
        object outcome = request is ClientWrite write && Apply(group, (Transaction)write.Command) is var result
            ? new WriteOutcome(TransactionRefusals.FailureOf(result.Transaction), result.Revision, false, default)
            {
                Transaction = result.Transaction,
            }
            : default(ReadOutcome) with
            {
                Value = this[group].Machine.TryGet(SystemKeys.Layout.Span, out var found) ? found.Value : default,
            };
        requests.OnAnswer(new MoverAnswer(round, group, answers ? outcome : new WriteOutcome(KevaFailure.WrongGroup, 0, false, default)));
    }

    public void RunUntil(Func<bool> condition)
    {
        for (var left = 100_000; !condition(); left--)
        {
            Assert.True(left > 0, "the move never ends");
            Tick();
            if (InFlight.Count > 0)
            {
                Deliver(0);
            }
        }
    }

    /// <summary>Runs until all keys are at home, and then opens the groups as their leaders would.</summary>
    public void Settle()
    {
        RunUntil(() => Layout.IsSettled && InFlight.Count == 0);
        foreach (var name in groups.Keys.Where(name => this[name].Machine.Spaces.StoredLayout?.Slice is not null))
        {
            Apply(name, new LayoutChange.Adopt(name, Layout).ToTransaction());
        }
    }
}
