using System.Globalization;
using Keva.Client;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Transfers amounts between accounts in all Raft groups of a run. Each read of the accounts must show the same total, and all transfers
/// that were acknowledged before the read.
/// </summary>
/// <remarks>A transfer tests revisions, so a late transfer cannot bring back a deleted account.</remarks>
internal sealed class TransferCheck(KevaClient keva, IReadOnlyList<VerifiedGroup> groups, TimeProvider clock)
{
    /// <summary>Two transfers and two reads.</summary>
    public const int RequestsPerStep = 4;

    // Spread keys need several names to reach several parts. One transaction must be able to read all accounts.
    private const int MinAccounts = 8;
    private const int MaxAccounts = 128;
    private const int MaxAmount = 1000;

    private readonly Random random = new(0);
    private readonly Dictionary<string, long> acknowledged = new(StringComparer.Ordinal);
    private readonly string[] accounts =
    [
        .. Enumerable.Range(0, Math.Clamp(groups.Count, MinAccounts, MaxAccounts))
            .Select(number => Format($"{groups[number % groups.Count].Prefix}account-{number}")),
    ];

    private bool isOpen;

    /// <summary>How many transfers were acknowledged.</summary>
    public long Transfers { get; private set; }

    /// <summary>The first contradiction; null if there is none.</summary>
    public string? Contradiction { get; private set; }

    /// <summary>Why the cluster refuses transactions over these keys; null if it serves them.</summary>
    public string? Refusal { get; private set; }

    public async Task RunAsync(TimeSpan interval, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && Contradiction is null && Refusal is null)
        {
            try
            {
                await (isOpen ? StepAsync(stop) : OpenAsync());
            }
            catch (Exception exception) when (exception is KevaException or OperationCanceledException)
            {
                // The run's clients notice and report a node that fails.
                Refusal = exception is KevaException { Code: "bad_request" or "forbidden" } ? exception.Message : null;
            }

            await Task.Delay(interval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static long? BalanceOf(KevaEntry? account) =>
        long.TryParse(account?.Text, CultureInfo.InvariantCulture, out var balance) ? balance : null;

    private static KevaCommand Set(string account, long? balance) =>
        KevaCommand.Set(account, Format($"{balance}"), VerifiedNode.TimeToLive);

    /// <summary>Cannot be cancelled, because a write under way could outlive the deletion of the run's keys.</summary>
    private async Task OpenAsync()
    {
        await keva.TransactAsync(
            new KevaTransaction { If = [KevaCondition.IsMissing(accounts[0])], Then = [.. accounts.Select(account => Set(account, 0))] });
        isOpen = true;
    }

    /// <summary>Two transfers race for one account, beside a read. If both transfers succeed, the total changes.</summary>
    private async Task StepAsync(CancellationToken stop)
    {
        var read = await AuditAsync(stop);
        if (Contradiction is not null)
        {
            return;
        }

        random.Shuffle(read);
        var racing = Task.WhenAll(TransferAsync(read[0], read[1], stop), TransferAsync(read[0], read[2], stop));
        await Task.WhenAll(racing, AuditAsync(stop));
        foreach (var transfer in (await racing).Where(result => result.Succeeded))
        {
            Transfers++;
            foreach (var account in transfer.Results.OfType<KevaEntry>())
            {
                acknowledged[account.Key] = transfer.Revision;
            }
        }
    }

    private Task<KevaTransactionResult> TransferAsync(KevaEntry from, KevaEntry to, CancellationToken stop)
    {
        var amount = random.Next(1, MaxAmount);
        var transfer = new KevaTransaction
        {
            If = [KevaCondition.RevisionIs(from.Key, from.Revision), KevaCondition.RevisionIs(to.Key, to.Revision)],
            Then = [Set(from.Key, BalanceOf(from) - amount), Set(to.Key, BalanceOf(to) + amount)],
        };
        return keva.TransactAsync(transfer, stop);
    }

    private async Task<KevaEntry[]> AuditAsync(CancellationToken stop)
    {
        var read = await keva.TransactAsync(new KevaTransaction { Then = [.. accounts.Select(KevaCommand.Get)] }, stop);
        Contradiction ??= Validate(read);
        return [.. read.Results.OfType<KevaEntry>()];
    }

    private string? Validate(KevaTransactionResult read)
    {
        Int128 total = 0;
        foreach (var (key, account) in accounts.Zip(read.Results))
        {
            if (BalanceOf(account) is not { } balance)
            {
                return Format($"at revision {read.Revision}, {key} has no balance");
            }

            if (account!.Revision < acknowledged.GetValueOrDefault(key))
            {
                return Format($"{key} has revision {account.Revision}, after a transfer was acknowledged at {acknowledged[key]}");
            }

            total += balance;
        }

        return total == 0 ? null : Format($"at revision {read.Revision}, the accounts add up to {total} instead of 0");
    }
}
