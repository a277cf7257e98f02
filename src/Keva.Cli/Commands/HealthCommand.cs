using System.CommandLine;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Commands;

/// <summary><c>keva health</c>: checks a node. Container images without curl use it as their health check.</summary>
internal static class HealthCommand
{
    private const string Description = """
        Checks whether a node can serve requests. Exits with 0 only if it can.

        Example:
          keva health
          keva health --live
        """;

    // Health checks run every few seconds, so an answer after this timeout would be useless.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var node = new NodeOptions { IsAboutOneNode = true };
        var live = new Option<bool>("--live")
        {
            Description = "check only whether the process answers; a supervisor should restart a node that fails this check",
        };
        var command = new Command("health", Description);
        command.Options.Add(live);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed,
            async (connection, output) =>
            {
                var health = await AskAsync(connection, parsed.GetValue(live) ? "/health/live" : "/health/ready", cancellation);
                output.Print(health, CliJson.Default.ProbeModel, health.Status);
                return ExitCode.Ok;
            },
            Timeout));
        return command;
    }

    /// <summary>
    /// Asks a node for its health. If the node is on this machine, the command accepts any certificate. That is safe, because the request
    /// contains no secret. If such a local node refuses HTTP, the command also retries with HTTPS. So the health check of a container needs
    /// neither the CA certificate nor a certificate for 127.0.0.1.
    /// </summary>
    private static async Task<ProbeModel> AskAsync(NodeConnection connection, string path, CancellationToken cancellation)
    {
        if (!connection.Node.Url.IsLoopback)
        {
            return await connection.GetAsync(path, ApiJson.Default.ProbeModel, cancellation);
        }

        var node = connection.Node with { AcceptsAnyCertificate = true, Token = null };
        try
        {
            using var local = new NodeConnection(node, Timeout);
            return await local.GetAsync(path, ApiJson.Default.ProbeModel, cancellation);
        }
        catch (KevaException refusal) when (refusal.Code == "bad_request" && node.Url.Scheme == Uri.UriSchemeHttp)
        {
            // The node accepts only HTTPS.
            using var secured = new NodeConnection(
                node with { Url = new Uri(Uri.UriSchemeHttps + node.Url.OriginalString[Uri.UriSchemeHttp.Length..]) }, Timeout);
            return await secured.GetAsync(path, ApiJson.Default.ProbeModel, cancellation);
        }
    }
}
