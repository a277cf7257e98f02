using System.CommandLine;
using System.Diagnostics;
using System.Text;
using Keva.Api;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Cli.Security;
using Keva.Client;
using Keva.Client.Json;
using Keva.Journal.Storage;
using Keva.Node.Security;

namespace Keva.Cli.Commands.Setup;

/// <summary>
/// <c>keva login</c>: trades the operator's secret for the first token. The token is on the operator's disk before the cluster learns of
/// it. So no crash and no lost answer can use up the secret and leave the operator without a token.
/// </summary>
internal static class LoginCommand
{
    private const string TokensPath = "/v1/tokens";

    private const string Description = """
        Creates the first token of a cluster that 'keva init' has prepared. Waits up to a minute for the nodes, saves the token as
        admin.token in the operator's folder, and deletes the secret, which is now void. If the command fails, you can repeat it.

        Example:
          keva login prod/operator
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    public static Command Create()
    {
        var folder = new Argument<string>("folder") { Description = "the folder 'operator' that 'keva init' wrote" };
        var address = new Option<string?>("--address") { HelpName = "url", Description = "a node's URL (default: the folder's nodes)" };
        var command = new Command("login", Description) { folder, address };
        command.SetAction(async (parsed, cancellation) =>
        {
            try
            {
                return await RunAsync(new OperatorFolder(parsed.GetRequiredValue(folder)), parsed.GetValue(address), cancellation);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                Terminal.Error(exception.Message);
                return ExitCode.Failure;
            }
        });
        return command;
    }

    private static async Task<int> RunAsync(OperatorFolder folder, string? address, CancellationToken cancellation)
    {
        var listed = string.Join(',', folder.ListNodes().Select(node => $"https://{node.Member.HttpEndpoint}"));
        string? secret = null;
        if (File.Exists(folder.SecretFile))
        {
            secret = SecretIn(folder.SecretFile);
            EnsureToken(folder.TokenFile);
        }

        if (!NodeAddress.TryFind(address ?? listed, folder.Certificates.AuthorityFile, folder.TokenFile, out var nodes, out var problem))
        {
            throw new InputException(problem);
        }

        nodes = address is null ? nodes with { Source = folder.SettingsFile } : nodes;
        try
        {
            await RegisterPatientlyAsync(nodes, secret, cancellation);
        }
        catch (KevaException failure)
        {
            Terminal.Error(IsRefusal(failure)
                ? $"the cluster accepts neither {folder.TokenFile} nor the operator's secret, which works once. {failure.Message} "
                    + "After a loss, restore a backup. If only the token is lost, use 'keva token create --bootstrap' on a node"
                : $"{RequestFailure.ReasonOf(failure)}. Check that all nodes run (journalctl -u keva), and repeat this command");
            return RequestFailure.ExitCodeOf(failure);
        }

        // A cluster that forms anew after a loss would accept the secret again.
        File.Delete(folder.SecretFile);
        DirectorySync.FlushNameIfSupported(folder.SecretFile);
        Terminal.Line($"{folder.TokenFile} has your token. To use it in this shell:\n    . {ShellWords.Quote(folder.EnvironmentFile)}");
        return ExitCode.Ok;
    }

    private static string SecretIn(string file)
    {
        if (!ClientToken.TryRead(file, out var text, out var problem))
        {
            throw new InputException(problem);
        }

        return TokenSecret.IsWellFormed(text.Trim()) ? text.Trim() : throw new InputException($"{file} must contain one word: 'keva_…'");
    }

    /// <summary>Keeps the token of an earlier attempt, because the cluster may have it. The lock excludes a concurrent login.</summary>
    private static void EnsureToken(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.None };
        using var file = PrivateFile.Open(path, options);
        var content = Encoding.ASCII.GetBytes(TokenSecret.Create() + "\n");

        // Write an earlier token again: if its sync has failed, another sync would skip these bytes.
        var earlier = file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
        file.Position = 0;
        file.Write(content, 0, earlier > 0 ? earlier : content.Length);
        file.Flush();
        FileSync.FlushIfSupported(file.SafeFileHandle, path);
        DirectorySync.FlushNameIfSupported(path);
    }

    private static async Task RegisterPatientlyAsync(NodeAddress nodes, string? secret, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        var reported = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            try
            {
                await RegisterAsync(await NodeChoice.FirstReadyAsync(nodes), secret, cancellation);
                return;
            }
            catch (KevaException failure) when ((failure.IsTransient || failure.Code == "precondition_failed") && waited.Elapsed < Patience)
            {
                if (reported.Add(failure.Code))
                {
                    Terminal.Error($"waiting for the cluster: {RequestFailure.ReasonOf(failure)}");
                }

                await Task.Delay(RetryInterval, cancellation);
            }
        }
    }

    private static async Task RegisterAsync(NodeAddress node, string? secret, CancellationToken cancellation)
    {
        if (secret is not null)
        {
            try
            {
                var wanted = new TokenRequest("admin", ["admin"], Ttl: null, Token: node.Token);
                using var founder = new NodeConnection(node with { Token = secret }, RequestTimeout);
                await founder.SendAsync(HttpMethod.Post, TokensPath, cancellation, KevaJson.Write(wanted, ApiJson.Default.TokenRequest));
                return;
            }
            catch (KevaException failure) when (IsRefusal(failure))
            {
                // An earlier attempt may have used the secret. If so, this node knows the token.
            }
        }

        using var admin = new NodeConnection(node, RequestTimeout);
        await admin.SendAsync(HttpMethod.Get, TokensPath, cancellation);
    }

    private static bool IsRefusal(KevaException failure) => failure.Code == "unauthenticated";
}
