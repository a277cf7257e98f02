using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Rounds;

namespace Keva.Node.Routing.Rounds;

/// <summary>A write that waits at the <see cref="Coordinator"/>.</summary>
internal sealed class RoundRequest
{
    // Upper bounds for what the log needs besides keys and values.
    private const int BytesPerRequest = 256;
    private const int BytesPerAuthor = 144;
    private const int BytesPerStep = 48;

    private readonly Action<WriteOutcome> answer;

    public RoundRequest(ICommand command, TimeSpan arrived, Action<WriteOutcome> answer)
    {
        this.answer = answer;
        Command = command;
        Arrived = arrived;
        Transaction = command switch
        {
            SetCommand set => Transaction.Of(TransactionStep.Set(set.Key, set.Value)),
            DeleteCommand delete => Transaction.Of(TransactionStep.Delete(delete.Key)),
            _ => (Transaction)command,
        };
        var steps = Transaction.Then.AddRange(Transaction.Else);
        Prefixes = steps.Count(Shares.IsPrefix);
        EndsSession = steps.Any(step => SpreadSessions.IsEndedBy(step, out _));
        Bytes = BytesPerRequest + Transaction.ContentBytes + Transaction.FirstKey.Length + Transaction.IdempotencyKey.Length
            + (BytesPerStep * (steps.Length + Transaction.If.Length)) + (Transaction.Author is null ? 0 : BytesPerAuthor);
    }

    public ICommand Command { get; }

    /// <summary>The command as a transaction.</summary>
    public Transaction Transaction { get; }

    public TimeSpan Arrived { get; }

    public long Bytes { get; }

    public int Prefixes { get; }

    public bool EndsSession { get; }

    /// <summary>The session whose expiry this request stands for; null for the request of a client.</summary>
    public UInt128? Expired { get; init; }

    /// <summary>Whether a group has refused this request's round. Rounds of one request then show whose fault that was.</summary>
    public bool MustRunAlone { get; set; }

    /// <summary>The group for which the request last had to wait; null for none.</summary>
    public string? BlockedBy { get; set; }

    /// <summary>The size of each group's vote when the request last ran alone.</summary>
    public IReadOnlyDictionary<string, int>? VoteBytes { get; set; }

    /// <summary>Whether the share only ends sessions. A session may end without a silent group.</summary>
    public static bool IsOptional(Transaction share) =>
        share.If.IsEmpty && share.Then.Concat(share.Else).All(step => SystemKeys.Contains(step.Key.Span));

    public void Answer(WriteOutcome outcome) => answer(outcome);

    public void Fail(KevaFailure failure) => answer(WriteOutcome.Failed(failure));
}
