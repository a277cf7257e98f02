using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Keva.Client;

namespace Wallets;

/// <summary>Deposits or withdraws money. The reply is the wallet's balance, or a <see cref="Status.Failure"/>.</summary>
internal sealed record Move(string Owner, long Amount);

/// <summary>
/// One person's wallet. Akka.NET runs the actor on one node, and Keva stores the balance. Each write is conditional on the revision, so the
/// balance stays correct even if the actor runs on two nodes by mistake.
/// </summary>
internal sealed class Wallet : ReceiveActor
{
    private readonly KevaClient keva;
    private readonly string key;
    private long revision;
    private long balance;

    public Wallet(string owner, KevaClient keva)
    {
        (this.keva, key) = (keva, $"wallets/{owner}");
        ReceiveAsync<Move>(OnMoveAsync);
    }

    /// <summary>Messages of one owner go to one wallet.</summary>
    public static IMessageExtractor Extractor =>
        HashCodeMessageExtractor.Create(100, static message => (message as Move)?.Owner ?? "", static message => message);

    private async Task OnMoveAsync(Move move)
    {
        try
        {
            if (revision == 0 && await keva.GetAsync(key) is { } saved)
            {
                (balance, revision) = (long.Parse(saved.Text, CultureInfo.InvariantCulture), saved.Revision);
            }

            if (balance + move.Amount < 0)
            {
                Sender.Tell(new Status.Failure(new InvalidOperationException($"There are only {balance} in it.")));
                return;
            }

            var next = balance + move.Amount;
            revision = await keva.TrySetAsync(key, next.ToString(CultureInfo.InvariantCulture), revision)
                ?? throw new InvalidOperationException("Somebody else has written this wallet.");
            balance = next;
            Sender.Tell(balance);
        }
        catch (Exception exception)
        {
            // The actor restarts with the stored balance.
            Sender.Tell(new Status.Failure(exception));
            throw;
        }
    }
}
