using System.Globalization;
using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Services;
using Keva.Node.Services.Sessions;
using Keva.Simulator.Ranges;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Transactions;

/// <summary>Sends transactions, prefix deletes, single requests and keys of sessions to any node, and notes the answers.</summary>
internal sealed class TransactionClients(
    SimulatedCluster cluster, ServiceCaller caller, TransactionHistory history, SnapshotClients snapshots, SeededRandom random)
{
    public const string SpreadPrefix = "bank/";
    public const string SpacePrefix = "vault/";

    // Increments never turn one value into another.
    private const long ValueStep = 1_000_000;
    private const int BurstSize = 8;

    public static readonly string[] Keys =
    [
        .. "abc".SelectMany(stem => Enumerable.Range(1, 3).Select(number => $"{SpreadPrefix}{stem}/{number}")),
        "bar", "main", SpacePrefix + "1", SpacePrefix + "2",
    ];

    public static readonly string[] Prefixes = ["ba", SpreadPrefix, SpreadPrefix + "a/", SpreadPrefix + "b/", "v"];
    public static readonly KevaFailure NoAnswer = new(KevaError.OutcomeUnknown, "no answer");

    private long lastValue;

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public async Task WriteAsync()
    {
        while (!caller.IsOver)
        {
            // The requests of a burst share rounds, and meet each other's holds.
            await Task.WhenAll(Enumerable.Range(0, random.Chance(0.15) ? BurstSize : 1).Select(_ => WriteAndReadAsync()));
            await caller.PauseAsync(random.Spread(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(3)));
        }
    }

    /// <summary>Repeats answered requests much later, when their keys may be in other groups.</summary>
    public async Task RepeatAsync()
    {
        while (!caller.IsOver)
        {
            await caller.PauseAsync(TimeSpan.FromMilliseconds(200));
            if (random.Pick(history.Requests) is { Answer: not null, Transaction.IdempotencyKey.IsEmpty: false } request)
            {
                await AttemptAsync(request);
            }
        }
    }

    public async Task UseSessionsAsync()
    {
        while (!caller.IsOver)
        {
            var expires = random.Chance(0.4);
            var session = await CreateSessionAsync(expires ? SessionService.MinTimeToLive : TimeSpan.FromHours(1));
            for (var left = random.Between(1, 3); left > 0; left--)
            {
                await SetAllAsync(DrawKeys().Take(random.Between(1, 4)), session);
                await caller.PauseAsync(TimeSpan.FromSeconds(1.5));
            }

            // The last write races with the end.
            await Task.WhenAll(SetAllAsync(DrawKeys().Take(2), session), expires ? Task.CompletedTask : EndSessionAsync(session));
        }
    }

    public async Task<UInt128> CreateSessionAsync(TimeSpan timeToLive)
    {
        while (true)
        {
            var invoked = cluster.World.Now;
            if (await caller.CallAsync(all => all.Sessions.CreateAsync(timeToLive), new() { Error = NoAnswer }) is { Error: null } created)
            {
                history.SessionEnds[created.Session] = invoked + (timeToLive * 0.9);
                return created.Session;
            }

            await PauseBeforeRetryAsync();
        }
    }

    public async Task EndSessionAsync(UInt128 session)
    {
        history.SessionEnds[session] = cluster.World.Now;
        while (await caller.CallAsync(services => services.Sessions.EndAsync(session), NoAnswer) is not null)
        {
            await PauseBeforeRetryAsync();
        }
    }

    /// <summary>Returns null if the write has failed.</summary>
    public Task<ClientAnswer?> SetAllAsync(IEnumerable<string> keys, UInt128 session = default) =>
        SendAsync(Repeatable(new Transaction([], [.. keys.Select(key => Set(key) with { Session = session })], [])));

    private static Task<WriteOutcome> CallAsync(NodeServices services, Transaction transaction) =>
        transaction is { If: [], Then: [{ Kind: StepKind.Set, TimeToLive: 0 } set], IdempotencyKey.IsEmpty: true }
            ? services.Keys.SetAsync(set.Key, set.Value)
            : services.Keys.TransactAsync(transaction);

    private static ClientAnswer AnswerOf(Transaction transaction, WriteOutcome outcome)
    {
        var result = outcome.Transaction ?? new TransactionResult(true, [], 0);
        var values = (result.Succeeded ? transaction.Then : transaction.Else).Zip(result.Steps)
            .Where(one => one.First.Kind is StepKind.Get or StepKind.Increment).Select(one => KeyVersion.Of(one.Second));
        return ClientAnswer.Of(outcome.Revision, result.Succeeded, result.Deleted, values);
    }

    private Task PauseBeforeRetryAsync() => caller.PauseAsync(TimeSpan.FromMilliseconds(500));

    private string[] DrawKeys() => [.. Keys.OrderBy(_ => random.Fraction())];

    private byte[] NextValue() => Bytes((lastValue += ValueStep).ToString(CultureInfo.InvariantCulture));

    private TransactionStep Set(string key) => TransactionStep.Set(Bytes(key), NextValue());

    private Transaction Repeatable(Transaction transaction) => transaction with { IdempotencyKey = NextValue() };

    private async Task WriteAndReadAsync()
    {
        var keys = DrawKeys();
        await SendAsync(await DrawAsync(keys));

        // The answer may overtake the changes on their way to the key's group.
        Task read = random.Chance(0.3) ? snapshots.ListAsync(SpreadPrefix) : GetAsync(keys[random.Below(2)]);
        await read;
    }

    // If a branch changes keys, it sets a value, or its client retries until it has the answer. So the checker can find every request.
    private async Task<Transaction> DrawAsync(string[] keys)
    {
        var (first, second) = (Bytes(keys[0]), Bytes(keys[1]));
        var transaction = random.Below(12) switch
        {
            < 2 => Transaction.Of(Set(keys[0])),
            < 3 => Repeatable(Transaction.Of(TransactionStep.DeletePrefix(Bytes(random.Pick(Prefixes))))),
            < 5 => Repeatable(new Transaction([], [TransactionStep.Increment(first, 1), TransactionStep.Increment(second, 2)], [])),
            < 7 => new Transaction(
                [Condition.RevisionIs(first, await GetAsync(keys[0])), Condition.RevisionIs(second, await GetAsync(keys[1]))],
                [Set(keys[1])],
                [TransactionStep.Get(first), TransactionStep.Get(second)]),
            < 9 => new Transaction(
                [Condition.Exists(Bytes(keys[2]))], [Set(keys[0]), DrawForBranch(keys[1])], [Set(keys[1]), DrawForBranch(keys[3])]),
            _ => new Transaction([], [Set(keys[0]), .. keys[1..random.Between(2, 5)].Select(DrawStep)], []),
        };
        return random.Chance(0.5) ? Repeatable(transaction) : transaction;
    }

    // If both branches write, a node refuses a set that keeps the lifetime of a key without a condition.
    private TransactionStep DrawForBranch(string key) => DrawStep(key) with { KeepsLifetime = false };

    private TransactionStep DrawStep(string key) => random.Below(7) switch
    {
        0 => TransactionStep.Get(Bytes(key)),
        1 => TransactionStep.Delete(Bytes(key)),
        2 => TransactionStep.Increment(Bytes(key), 1) with { TimeToLive = random.Pick([0, 500]) },
        3 => TransactionStep.Touch(Bytes(key), random.Between(10, 1000)),
        4 => Set(key) with { KeepsLifetime = true },
        _ => Set(key) with { TimeToLive = random.Between(10, 1000) },
    };

    /// <summary>Returns the key's revision; 0 if the key does not exist, or if the read fails.</summary>
    private async Task<long> GetAsync(string key)
    {
        var request = new ClientRequest(Transaction.Of(TransactionStep.Get(Bytes(key))), cluster.World.Now);
        var read = await caller.CallAsync(services => services.Keys.GetAsync(Bytes(key)), new ReadOutcome { Error = NoAnswer });
        if (read.Error is null)
        {
            var found = read.Found ? KeyVersion.Of(read.Value.Span, read.ModRevision) : default;
            request.Answer = ClientAnswer.Of(read.StoreRevision, succeeded: true, deleted: 0, [found]);
            request.Completed = cluster.World.Now;
            history.Requests.Add(request);
        }

        return read.ModRevision;
    }

    private async Task<ClientAnswer?> SendAsync(Transaction transaction)
    {
        var request = new ClientRequest(transaction, cluster.World.Now);
        var isRepeatable = !transaction.IdempotencyKey.IsEmpty;
        history.Requests.Add(request);

        // Two copies of a request may meet in one round.
        await Task.WhenAll(AttemptAsync(request), isRepeatable && random.Chance(0.1) ? AttemptAsync(request) : Task.CompletedTask);
        while (isRepeatable && request is { Answer: null, IsInDoubt: true })
        {
            await PauseBeforeRetryAsync();
            await AttemptAsync(request);
        }

        return request.Answer;
    }

    private async Task AttemptAsync(ClientRequest request)
    {
        var outcome = await caller.CallAsync(services => CallAsync(services, request.Transaction), new WriteOutcome { Error = NoAnswer });
        var answer = outcome.Error is null ? AnswerOf(request.Transaction, outcome) : null;
        cluster.Log($"{request}: {answer?.ToString() ?? outcome.Error!.Message}");
        var keepsLifetime = request.Transaction.Then.Any(step => step.KeepsLifetime);
        var isFinal = outcome.Error?.Error == KevaError.NoSession || (keepsLifetime && outcome.Error?.Error == KevaError.NotFound);
        if (outcome.Error is { } failure && !isFinal)
        {
            Require(
                failure.Error is KevaError.OutcomeUnknown or KevaError.NoLeader or KevaError.Busy or KevaError.Stopping or KevaError.Joining
                    or KevaError.NotReady or KevaError.StoreFull or KevaError.DiskFull,
                "transactions: any keys may be combined",
                $"{request} got {failure.Error}: {failure.Message}");
            request.IsInDoubt |= failure.Error == KevaError.OutcomeUnknown;
            return;
        }

        Require(
            request.Answer is null || request.Answer == answer,
            "transactions: a retry gets the first answer",
            $"{request} got {request.Answer}, and then {answer}");
        if (request.Answer is null)
        {
            (request.Answer, request.Completed, request.IsInDoubt) = (answer, cluster.World.Now, false);
        }
    }
}
