using System.Collections.Immutable;
using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Hosting.Reconciling;

/// <summary>Registers the tokens of <c>security.first-tokens</c>. A token that the cluster has revoked never returns.</summary>
internal sealed class FirstTokens(ReconcilerSetup setup)
{
    private const string Admin = "admin";

    private readonly IKeyStore main = setup.Operations.Main;
    private readonly ImmutableArray<(string Right, string Hash)> wanted = setup.Security.FirstTokens;
    private bool hasTokens = setup.Security.FirstTokens.IsEmpty;

    public async Task RegisterInNewClusterAsync()
    {
        if (!hasTokens && await main.GetAsync(SystemKeys.Tokens) is { Error: null } mark)
        {
            var isFirst = Condition.RevisionIs(SystemKeys.Tokens, 0);
            var now = setup.Clock.GetUtcNow();
            var tokens = wanted.Select(first => Set(first.Right, first.Hash, now));
            var change = new Transaction([isFirst], [TransactionStep.Set(SystemKeys.Tokens, default), .. tokens], []);
            hasTokens = mark.Found || await WriteAsync(change);
        }
    }

    /// <summary>
    /// After a recovery, the secrets of the first tokens may be lost with everything else. So each first token that is still in place gets
    /// the secret in the setting. A token that was revoked or replaced stays as it is. Returns false if the caller must try again.
    /// </summary>
    public async Task<bool> RenewAsync()
    {
        List<(AccessToken Token, long Revision, string WantedHash)> candidates = [];
        foreach (var (right, hash) in wanted)
        {
            var read = await main.GetAsync(KeyOf(right));
            if (read.Error is not null)
            {
                return false;
            }

            if (AccessToken.Read(new ListedKey { Key = KeyOf(right), Value = read.Value }) is { CreatedBy: null } token)
            {
                candidates.Add((token, read.ModRevision, hash));
            }
        }

        // An admin's token from --bootstrap has no creator either. But only the first tokens were created together with other rights.
        var firstAt = candidates.Where(one => !one.Token.Rights.Texts.Contains(Admin, StringComparer.Ordinal))
            .Select(one => (DateTimeOffset?)one.Token.CreatedAt)
            .FirstOrDefault();
        var outdated = candidates.FindAll(one => one.Token.CreatedAt == firstAt && one.Token.Hash != one.WantedHash);
        var unchanged = outdated.Select(one => Condition.RevisionIs(KeyOf(one.Token.Name), one.Revision));
        var steps = outdated.Select(one => Set(one.Token.Name, one.WantedHash, one.Token.CreatedAt));
        return outdated.Count == 0 || await WriteAsync(new Transaction([.. unchanged], [.. steps], []));
    }

    private static byte[] KeyOf(string name) => SystemKeys.Token(Encoding.UTF8.GetBytes(name));

    private static TransactionStep Set(string right, string hash, DateTimeOffset createdAt) =>
        TransactionStep.Set(KeyOf(right), new AccessToken(right, hash, new([right]), createdAt, CreatedBy: null, ExpiresAt: null).Write());

    private async Task<bool> WriteAsync(Transaction change)
    {
        var outcome = await main.TransactAsync(change);
        if (outcome is { Error: null, Transaction.Succeeded: true })
        {
            ReconcilerLog.TokensRegistered(setup.Logger);
        }

        return outcome.Error is null;
    }
}
