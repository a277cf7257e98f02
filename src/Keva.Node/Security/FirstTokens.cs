using System.Collections.Immutable;
using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Security;

/// <summary>Registers the tokens of <c>security.first-tokens</c>. A token that the cluster has revoked never returns.</summary>
/// <param name="main">Group 0.</param>
internal sealed partial class FirstTokens(IKeyStore main, SecuritySettings settings, TimeProvider clock, ILogger logger)
{
    private const string Admin = "admin";

    private readonly ImmutableArray<(string Right, string Hash)> wanted = settings.FirstTokens;
    private bool hasTokens = settings.FirstTokens.IsEmpty;

    public async Task RegisterInNewClusterAsync()
    {
        if (!hasTokens && await main.GetAsync(SystemKeys.Tokens) is { Error: null } mark)
        {
            var isFirst = Condition.RevisionIs(SystemKeys.Tokens, 0);
            var now = clock.GetUtcNow();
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

    [LoggerMessage(3302, LogLevel.Information, "Registered the tokens of security.first-tokens")]
    private static partial void LogRegistered(ILogger logger);

    private static byte[] KeyOf(string name) => SystemKeys.Token(Encoding.UTF8.GetBytes(name));

    private static TransactionStep Set(string right, string hash, DateTimeOffset createdAt) =>
        TransactionStep.Set(KeyOf(right), new AccessToken(right, hash, new([right]), createdAt, CreatedBy: null, ExpiresAt: null).Write());

    private async Task<bool> WriteAsync(Transaction change)
    {
        var outcome = await main.TransactAsync(change);
        if (outcome is { Error: null, Transaction.Succeeded: true })
        {
            LogRegistered(logger);
        }

        return outcome.Error is null;
    }
}
