using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Keys;

/// <summary><c>keva kv history</c>: shows the versions of keys.</summary>
internal static class KvHistoryCommand
{
    private const string HistoryDescription = """
        Shows who changed a key, when, and to what. The newest version comes first.
        The key needs a rule from 'keva kv versions keep', and the token needs only the right to read the key. Long values are cut: to
        print one whole, use --revision. With --format json, all values are whole.
        Example:
          keva kv history settings/price
          keva kv history settings/price --revision 42
          keva kv history --prefix settings/
          keva kv history --prefix settings/ --deleted
        """;

    private const int DefaultLimit = 100;
    private const int MaxPageSize = 1000;
    private const int MaxShownLength = 60;

    public static Command Create(NodeOptions node)
    {
        var key = new Argument<string?>("key") { Description = "the key, without any escaping", Arity = ArgumentArity.ZeroOrOne };
        var prefix = new Option<string?>("--prefix") { HelpName = "text", Description = "show the changes of all keys with this prefix" };
        var deleted = new Option<bool>("--deleted") { Description = "with --prefix: only the keys that are gone now" };
        var revision = new Option<long?>("--revision") { HelpName = "n", Description = "print only the value of this version" };
        var limit = new Option<int>("--limit")
        {
            HelpName = "number",
            Description = "show at most this many versions (default: 100)",
            CustomParser = KvListCommand.ParseLimit,
        };
        var history = new Command("history", HistoryDescription) { key, prefix, deleted, revision, limit };
        history.Validators.Add(result =>
        {
            var hasPrefix = result.GetResult(prefix) is not null;
            var hasKey = result.GetResult(key) is { Tokens.Count: > 0 };
            if (hasKey == hasPrefix)
            {
                result.AddError("name a key, as in 'kv history settings/price', or give --prefix, as in 'kv history --prefix settings/'");
            }
            else if (hasPrefix && result.GetResult(revision) is not null)
            {
                result.AddError("--revision needs a key");
            }
            else if (hasKey && result.GetResult(deleted) is { Implicit: false })
            {
                result.AddError("--deleted needs --prefix");
            }
        });
        history.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var requests = new VersionRequests(connection.Requester);
            var name = parsed.GetValue(key);
            var most = parsed.GetResult(limit) is null ? DefaultLimit : parsed.GetValue(limit);
            var query = name is null ? VersionRequests.OfPrefix(parsed.GetValue(prefix)!) : VersionRequests.OfKey(name);
            if (parsed.GetValue(deleted))
            {
                query += "&deleted=true";
            }

            if (parsed.GetValue(revision) is { } only)
            {
                query += Text($"&revision={only}");
            }

            // One version beyond the limit shows whether there are more.
            query += Text($"&limit={Math.Min(most + 1L, MaxPageSize)}");
            var versions = await requests.ListAsync(query, cancellation).TakeWhile((_, index) => index <= most).ToListAsync(cancellation);
            if (versions.Count == 0 && name is not null && name.EndsWith('/'))
            {
                Terminal.Error("to see the versions of all keys in this folder, give it as --prefix");
            }

            return parsed.GetValue(revision) is { } wanted
                ? PrintValue(versions.FirstOrDefault(), wanted, output)
                : PrintList([.. versions.Take(most)], hasMore: versions.Count > most, withKeys: name is null, output);
        }));
        return history;
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static int PrintValue(KevaVersion? version, long revision, CommandOutput output)
    {
        if (version is not { Kind: KevaChangeKind.Set, IsTooLarge: false })
        {
            Terminal.Error(version is null
                ? Text($"the key has no version with revision {revision}")
                : Text($"the version with revision {revision} has no value: {ValueOf(version)}"));
            return ExitCode.NotFound;
        }

        if (output.IsJson || !Console.IsOutputRedirected)
        {
            output.Print(OutputOf(version), CliJson.Default.VersionOutput, Terminal.TextOf(version.Value.Span));
        }
        else
        {
            StandardStreams.Output.Write(version.Value.Span);
        }

        return ExitCode.Ok;
    }

    private static int PrintList(KevaVersion[] versions, bool hasMore, bool withKeys, CommandOutput output)
    {
        string[] Row(string revision, string time, string author, string key, string value) =>
            withKeys ? [revision, time, author, key, value] : [revision, time, author, value];

        var rows = versions.Select(version => Row(
            Text($"{version.Revision}"),
            version.Time is { } time ? Text($"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}") : "(unknown)",
            AuthorOf(version),
            Terminal.OneLine(version.Key),
            ValueOf(version)));
        var table = versions.Length == 0 ? "no versions" : Columns.Align([Row("revision", "time", "author", "key", "value"), .. rows]);
        output.Print(new HistoryOutput([.. versions.Select(OutputOf)], hasMore), CliJson.Default.HistoryOutput, table);
        if (hasMore && !output.IsJson)
        {
            Terminal.Error("there are older versions; to see them, raise --limit");
        }

        return ExitCode.Ok;
    }

    private static string AuthorOf(KevaVersion version) => version switch
    {
        { Kind: KevaChangeKind.Expired } => "-",
        { Author: null } => "(unknown)",
        { Author: "" } => "(no token)",
        _ => Terminal.OneLine(version.Author),
    };

    private static string ValueOf(KevaVersion version)
    {
        if (version is not { Kind: KevaChangeKind.Set, IsTooLarge: false })
        {
            return version.IsTooLarge ? "(too large to keep)" : $"({NameOf(version.Kind)})";
        }

        // A character has at most four bytes. So these bytes give more characters than the table shows, if the value has that many.
        var length = Math.Min(version.Value.Length, 4 * (MaxShownLength + 1));
        var text = Terminal.OneLine(Terminal.TextOf(version.Value.Span[..length]));
        return text.Length <= MaxShownLength
            ? text
            : $"{TextTruncation.Truncate(text, MaxShownLength)}… ({SizeText.Short(version.Value.Length)})";
    }

    private static string NameOf(KevaChangeKind kind) => kind switch
    {
        KevaChangeKind.Set => "set",
        KevaChangeKind.Expired => "expired",
        _ => "deleted",
    };

    private static VersionOutput OutputOf(KevaVersion version)
    {
        var value = version is { Kind: KevaChangeKind.Set, IsTooLarge: false } ? version.Value.ToArray() : null;
        var text = value is not null && Utf8.IsValid(value) ? Encoding.UTF8.GetString(value) : null;
        return new VersionOutput(
            version.Key, version.Revision, NameOf(version.Kind), version.Time?.UtcDateTime, version.Author, text, value);
    }
}
