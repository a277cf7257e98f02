using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Cli.Security;
using Keva.Client;
using Keva.Client.Json;
using Keva.Node.Services.Access;
using Spectre.Console;

namespace Keva.Cli.Commands;

/// <summary><c>keva token</c>: creates, lists and revokes tokens.</summary>
internal static class TokenCommand
{
    private const string Path = "/v1/tokens";

    private const string CreateDescription = """
        Creates a token and shows it. The token cannot be shown again later. Once the cluster has a token, requests without a token have
        only the rights given with --anonymous or 'keva token anonymous'. The possible rights are read:KEY, write:KEY (includes reading),
        metrics, backup (reveals all keys), observe (sees status, members, warnings and usage), operate (also changes members) and admin
        (for everything). If KEY ends with a star, it stands for all keys that begin with the text before the star.

        Example:
          keva token create ci --allow 'read:app/*' --allow 'write:app/ci/*' --ttl 90d
          keva token create admin --allow admin --bootstrap --working-directory ./workdir1 --output admin.token
        """;

    private const string ListDescription = """
        Lists all tokens, without their secrets.

        Example:
          keva token list
        """;

    private const string ShowDescription = """
        Shows the name, the rights and the expiry of your own token. Every token may ask.
        Example:
          keva token show
        """;

    private const string AnonymousDescription = """
        Shows or sets the rights of requests without a token, in a cluster that has tokens. You can give such requests any right except
        admin and backup. 'keva cluster status' shows which client addresses still send requests without a token.

        Example:
          keva token anonymous
          keva token anonymous --allow 'read:app/*' --allow metrics
          keva token anonymous --none
        """;

    private const string RevokeDescription = """
        Revokes a token. From then on, every node refuses it.

        Example:
          keva token revoke ci
        """;

    public static Command Create()
    {
        var command = new Command("token", "Creates, lists and revokes tokens, which give rights to requests.");
        command.Subcommands.Add(CreateCreate());
        command.Subcommands.Add(CreateList());
        command.Subcommands.Add(CreateShow());
        command.Subcommands.Add(CreateRevoke());
        command.Subcommands.Add(CreateAnonymous());
        return command;
    }

    private static Command CreateCreate()
    {
        var name = new Argument<string>("name") { Description = "a name that identifies the token in lists and logs" };
        var allow = CreateAllow(required: true);
        var ttl = new Option<string?>("--ttl")
        {
            HelpName = "time",
            Description = "how long the token is valid, such as 90d (default: until it is revoked)",
        };
        var bootstrap = new Option<bool>("--bootstrap")
        {
            Description = "create the first token; requires read access to the node's working directory",
        };
        var directory = new Option<string?>("--working-directory")
        {
            HelpName = "directory",
            Description = "with --bootstrap: the directory in which the node at --address keeps its data",
        };
        var anonymous = new Option<string[]>("--anonymous")
        {
            HelpName = "right",
            Description = "with --bootstrap: a right to give to requests that have no token; may be given several times",
        };
        var file = new Option<string?>("--output")
        {
            HelpName = "file",
            Description = "write the token to this new file, which only its owner may read",
        };
        var node = new NodeOptions();
        var command = new Command("create", CreateDescription) { name, allow, ttl, bootstrap, directory, anonymous, file };
        node.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            string? founder = null;
            if (parsed.GetValue(bootstrap) != (parsed.GetValue(directory) is not null))
            {
                Terminal.Error("--bootstrap and --working-directory need each other");
                return ExitCode.Usage;
            }

            var rights = parsed.GetValue(anonymous) is { Length: > 0 } given ? given : null;
            if (rights is not null && !parsed.GetValue(bootstrap))
            {
                Terminal.Error(
                    "--anonymous works only with --bootstrap; if the cluster has tokens already, use 'keva token anonymous --allow RIGHT'");
                return ExitCode.Usage;
            }

            if (parsed.GetValue(directory) is { } data && !TryReadFounder(data, out founder))
            {
                return ExitCode.Failure;
            }

            var wanted = new TokenRequest(parsed.GetValue(name)!, parsed.GetValue(allow)!, parsed.GetValue(ttl), rights);
            return await node.RunAsync(
                parsed,
                async (connection, output) =>
                {
                    using var owner = founder is null ? null : await FindOwnerAsync(connection.Node, cancellation);
                    return await CreateAsync(owner ?? connection, output, wanted, parsed.GetValue(file), cancellation);
                },
                token: founder);
        });
        return command;
    }

    /// <summary>Of several nodes, only one knows the bootstrap secret. Returns null if there is no choice, or no such node.</summary>
    private static async Task<NodeConnection?> FindOwnerAsync(NodeAddress given, CancellationToken cancellation)
    {
        foreach (var url in given.Others.Count == 0 ? [] : given.Others.Prepend(given.Url))
        {
            var candidate = given with { Url = url, Others = [] };
            try
            {
                using var probe = new NodeConnection(candidate, TimeSpan.FromSeconds(10));
                await probe.SendAsync(HttpMethod.Get, Path, cancellation);
            }
            catch (KevaException refusal)
            {
                if (refusal.Code != "forbidden")
                {
                    continue;
                }
            }

            return new NodeConnection(candidate);
        }

        return null;
    }

    private static Option<string[]> CreateAllow(bool required = false) =>
        new("--allow") { HelpName = "right", Description = "a right to grant; repeat the option for more rights", Required = required };

    /// <param name="path">The file that gets the token; null to print the token.</param>
    private static async Task<int> CreateAsync(
        NodeConnection connection, CommandOutput output, TokenRequest token, string? path, CancellationToken cancellation)
    {
        var body = KevaJson.Write(token, ApiJson.Default.TokenRequest);
        if (path is null)
        {
            var printed = await connection.PostAsync(Path, body, ApiJson.Default.NewTokenModel, cancellation);
            output.Print(printed, CliJson.Default.NewTokenModel, printed.Token);
            return ExitCode.Ok;
        }

        NewTokenModel? made = null;
        try
        {
            using var file = new TokenFile(path);
            made = await connection.PostAsync(Path, body, ApiJson.Default.NewTokenModel, cancellation);
            file.Write(made.Token);
            output.Print(new TokenFileOutput(made.Name, path), CliJson.Default.TokenFileOutput, $"{path} has the token '{made.Name}'");
            return ExitCode.Ok;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            var outcome = made is null ? "no token was created" : "the token is on the standard output";
            Terminal.Error($"{exception.Message.TrimEnd('.')}; {outcome}");
            if (made is not null)
            {
                output.Print(made, CliJson.Default.NewTokenModel, made.Token);
            }

            return ExitCode.Failure;
        }
    }

    public static bool TryReadFounder(string directory, out string? founder)
    {
        var file = AccessFiles.SecretPathIn(directory);
        if (ClientToken.TryRead(file, out founder, out var problem))
        {
            return true;
        }

        Terminal.Error($"{problem} A node writes it there when it starts; only its user may read it");
        return false;
    }

    private static Command CreateList()
    {
        var node = new NodeOptions();
        var command = new Command("list", ListDescription);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var list = await connection.GetAsync(Path, ApiJson.Default.TokensModel, cancellation);
            output.Print(
                list,
                CliJson.Default.TokensModel,
                () => string.Join(
                    '\n', list.Tokens.Select(token => $"{token.Name}  {string.Join(' ', token.Allow)}{ExpiryOf(token.Ttl, "  ends in ")}")),
                () => TableOf(list));
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Table TableOf(TokensModel list)
    {
        var table = TerminalTable.Create("name", "rights", "made", "by", "ends in");
        foreach (var token in list.Tokens)
        {
            table.AddRow(
                new Text(token.Name),
                new Text(string.Join('\n', token.Allow)),
                new Text(token.Created.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)),
                new Text(token.By ?? ""),
                new Text(ExpiryOf(token.Ttl, "")));
        }

        return table;
    }

    private static Command CreateShow()
    {
        var node = new NodeOptions();
        var command = new Command("show", ShowDescription);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var own = await connection.GetAsync("/v1/token", ApiJson.Default.OwnTokenModel, cancellation);
            var expiry = own.Expires is { } end
                ? string.Create(CultureInfo.InvariantCulture, $"{end.UtcDateTime:yyyy-MM-dd HH:mm} UTC{ExpiryOf(own.Ttl, ", in ")}")
                : "never";
            string[][] rows =
                [["name", own.Name ?? "(no token)"], ["rights", Terminal.OneLine(string.Join(' ', own.Allow))], ["ends", expiry]];
            output.Print(own, CliJson.Default.OwnTokenModel, Gossip.Columns.Align(rows));
            return ExitCode.Ok;
        }));
        return command;
    }

    private static string ExpiryOf(long? timeToLive, string before)
    {
        if (timeToLive is not { } seconds)
        {
            return "";
        }

        return seconds >= 2 * 86_400
            ? string.Create(CultureInfo.InvariantCulture, $"{before}{seconds / 86_400} days")
            : string.Create(CultureInfo.InvariantCulture, $"{before}{TimeSpan.FromSeconds(seconds):c}");
    }

    private static Command CreateRevoke()
    {
        var name = new Argument<string>("name") { Description = "the name of the token" };
        var node = new NodeOptions();
        var command = new Command("revoke", RevokeDescription) { name };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var wanted = parsed.GetValue(name)!;
            await connection.SendAsync(HttpMethod.Delete, $"{Path}/{Uri.EscapeDataString(wanted)}", cancellation);
            output.PrintDone("revoked", $"revoked {wanted}", wanted);
            return ExitCode.Ok;
        }));
        return command;
    }

    private static Command CreateAnonymous()
    {
        var allow = CreateAllow();
        var none = new Option<bool>("--none") { Description = "refuse requests without a token from now on" };
        var node = new NodeOptions();
        var command = new Command("anonymous", AnonymousDescription) { allow, none };
        node.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var wanted = parsed.GetValue(allow) ?? [];
            if (parsed.GetValue(none) && wanted.Length > 0)
            {
                Terminal.Error("--allow and --none exclude each other");
                return ExitCode.Usage;
            }

            return await node.RunAsync(parsed, async (connection, output) =>
            {
                IReadOnlyList<string> rights = wanted;
                if (wanted.Length > 0 || parsed.GetValue(none))
                {
                    var body = KevaJson.Write(new AnonymousRightsRequest(wanted), ApiJson.Default.AnonymousRightsRequest);
                    await connection.SendAsync(HttpMethod.Patch, Path, cancellation, body);
                }
                else
                {
                    rights = (await connection.GetAsync(Path, ApiJson.Default.TokensModel, cancellation)).Anonymous;
                }

                output.Print(
                    new AnonymousRightsOutput(rights),
                    CliJson.Default.AnonymousRightsOutput,
                    rights.Count == 0
                        ? "requests without a token are refused"
                        : $"requests without a token may: {string.Join(' ', rights)}");
                return ExitCode.Ok;
            });
        });
        return command;
    }
}
