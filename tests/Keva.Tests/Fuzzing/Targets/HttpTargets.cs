using System.Globalization;
using System.Text;
using System.Web;
using Keva.Client.Requests;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Routes.Keys;
using Keva.Node.Http.Server;
using Keva.Node.Security;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Fuzzing.Grammars;
using Microsoft.AspNetCore.Http;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>What users send: commands, targets, queries, keys, headers. Text that Kestrel lets through is Latin-1 here.</summary>
internal static class HttpTargets
{
    private const int MaxKeyBytes = 40;
    private const int MaxValueBytes = 60;

    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("HTTP command", ReadCommand, CommandJson.Corpus)
        {
            Covers = ["JsonCommandParser.TryParse", "Counters.Parse"],
            Tokens = CommandJson.Tokens,
            Generate = CommandJson.Generate,
            Limits = new FuzzLimits { BytesPerByte = 64 },
            Tries = 15_000,
        },
        new FuzzTarget("HTTP transaction", ReadTransaction, TransactionCorpus)
        {
            Covers = ["TransactionParser.TryParse"],
            Tokens = Tokens(
                "{", "}", "[", "]", ":", ",", "\"", "\"if\"", "\"then\"", "\"else\"", "\"key\"", "\"cmd\"",
                "\"set\"", "\"get\"", "\"delete\"", "\"val\"", "\"val64\"", "\"revision\"", "\"exists\"",
                "true", "false", "null", "0", "-1", "1e3", "\\ud800", "/wD+"),
            Limits = new FuzzLimits { BytesPerByte = 256 },
            Tries = 15_000,
        },
        new FuzzTarget("HTTP batch", ReadBatch, BatchCorpus)
        {
            Covers = ["BatchParser.TryParse"],
            Tokens = Tokens("\n", "\r\n", "{", "}", ",", "\"idempotency_key\":", "\"\"", "null", "\\ud800"),
            Limits = new FuzzLimits { BytesPerByte = 4096 },
        },
        new FuzzTarget("HTTP answer in a batch", ReadBatchAnswer, () => Texts("""{"index":1,"status":200,"body":{"results":[{}]}}"""))
        {
            Tokens = Tokens("{", "}", "[", ",", "\"index\":", "\"status\":", "\"body\":", "-1", "1e99", "503", "null"),
        },
        new FuzzTarget("HTTP idempotency key of a batch", MatchBatch, () => Texts("0123456789ab4def8123456789abcdef.1234567890", "sale-1"))
        {
            Covers = ["UnmarkedBatch.Matches", "UnmarkedBatch.IsKeyOfClient"],
            Tokens = Tokens("0", "4", "9", "a", "."),
        },
        new FuzzTarget("HTTP key", ReadKey, () => Texts("hello", "%D0%BA%D0%BB%D1%8E%D1%87", "a%2Fb/../c+d", "%252F", "%00", "a%", "#"))
        {
            Covers = ["KeyDecoder.TryDecode"],
            Tokens = Tokens("%", "%2F", "%25", "%C3%A9", "%ED%A0%80", "%ff", "/", "..", "+", "#", "?"),
            Tries = 20_000,
        },
        new FuzzTarget(
            "HTTP query",
            ReadQuery,
            () => Texts("", "consistency=stale", "consistency=linearizable&", "&consistency=lease", "a=b", "consistency"))
        {
            Covers = ["ReadParameters.TryParse", "ReadParameters.RefuseAny"],
            Tokens = Tokens("consistency", "=", "&", "stale", "lease", "linearizable", "%", "+"),
            Tries = 20_000,
        },
        new FuzzTarget("HTTP listing query", ReadListing, () =>
            Texts("", "prefix=a%2F&after=a/x&limit=100&values=true", "delimiter=/&consistency=stale&values=false", "limit=0", "prefix=%ff"))
        {
            Covers = ["ListParameters.TryParse", "KeyDecoder.TryDecodePart"],
            Tokens = Tokens(
                "prefix=", "after=", "delimiter=", "limit=", "values=", "consistency=", "true",
                "1000", "&", "%", "%C3%A9", "%ff", "+", "#"),
            Tries = 20_000,
        },
        new FuzzTarget(
            "HTTP write query",
            ReadWriteQuery,
            () => Texts("", "ttl=30s", "ttl=1.5%20h", "session=0123456789abcdef0123456789abcdef&ttl=5m", "ttl=30", "session=1"))
        {
            Covers = ["KeyWriteOptions.TryRead", "DurationParser.Read", "DurationParser.ReadEscaped", "SessionIdText.Read"],
            Tokens = Tokens("ttl=", "session=", "ms", "s", "m", "h", "d", "0", "1e9", "-", ".", "&", "0123456789abcdef", "%"),
            Limits = new FuzzLimits { BytesPerByte = 64 },
            Tries = 20_000,
        },
        new FuzzTarget(
            "HTTP gossip query",
            ReadParametersOfGossip,
            () => Texts("", "from=host1&to=host2", "tag=role=keva&tag=a%3Db", "status=alive%7Cleft", "name", "from=%ff"))
        {
            Covers = ["UrlParameters.TryParse"],
            Tokens = Tokens("from", "to", "tag", "=", "&", "%", "%7C", "%C3%A9", "+"),
            Limits = new FuzzLimits { BytesPerByte = 64 },
            Tries = 10_000,
        },
        new FuzzTarget("HTTP target", ReadTarget, TargetCorpus)
        {
            Covers = ["RequestTarget.Parse"],
            Tokens = Tokens("/", "?", "://", "#", "http", ":", "%3F"),
            Tries = 20_000,
        },
        new FuzzTarget("HTTP headers", ReadHeaders, HeaderCorpus)
        {
            Covers =
                ["EntityTags.Matches", "WritePreconditions.Check", "KeyPreconditions.TryRead", "TagList.Read", "CrossOriginGuard.Check"],
            Tokens = Tokens(
                "If-Match: ", "If-None-Match: ", "Content-Encoding: ", "Origin: ", "Host: ",
                "Sec-Fetch-Site: ", "\"", "W/", ", ", "*", "17", "://", "\n"),
            Tries = 10_000,
        },
        new FuzzTarget("HTTP token", ReadToken, () => Texts("Bearer keva_abc", "Basic YTprZXZhX2FiYw==", "Basic", "bearer  "))
        {
            Covers = ["TokenSecret.TryRead"],
            Tokens = Tokens("Bearer ", "Basic ", "keva_", "=", "YTpi", ":"),
            Tries = 10_000,
        },
        new FuzzTarget(
            "token record",
            ReadTokenRecord,
            () => Texts(
                """{"hash":"aGFzaA==","allow":["read:app/*","admin"],"created":1,"by":"a"}""", """{"hash":"","allow":[]}""", "{}", "null",
                """{"hash":"a","allow":["admin",null]}""", """{"hash":null,"allow":null,"by":null}"""))
        {
            Covers = ["AccessToken.Read", "KeyPattern.Parse"],
            Tokens = Tokens(
                "{", "}", "\"hash\":", "\"allow\":", "\"created\":", "[", "]", "null", "1e99", "\"read:*\"", "-9223372036854775808"),
            Limits = new FuzzLimits { BytesPerByte = 256 },
            Tries = 10_000,
        },
        new FuzzTarget(
            "HTTP number header", WriteNumbers, () => [BitConverter.GetBytes(17L), new byte[24], BitConverter.GetBytes(long.MinValue)])
        {
            Covers = ["NumberHeader.TextOf"],
            Tries = 10_000,
        },
    ];

    private static FuzzOutcome ReadToken(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.Latin1.GetString(input);
        bool isRead;
        string? secret;
        using (meter.Measure())
        {
            isRead = TokenSecret.TryRead(text, out secret);
        }

        FuzzCheck.That(isRead == !string.IsNullOrEmpty(secret), "what is read is not empty");
        return isRead ? FuzzOutcome.Accepted : FuzzOutcome.Refused("");
    }

    private static FuzzOutcome ReadTokenRecord(byte[] input, FuzzMeter meter)
    {
        AccessToken? token;
        using (meter.Measure())
        {
            token = AccessToken.Read(new ListedKey { Key = SystemKeys.Token("ci"u8), Value = input });
        }

        if (token is null)
        {
            return FuzzOutcome.Refused("");
        }

        var again = AccessToken.Read(new ListedKey { Key = SystemKeys.Token("ci"u8), Value = token.Write() });
        FuzzCheck.That(again!.Hash == token.Hash && again.Rights.Texts.SequenceEqual(token.Rights.Texts), "what is written is read again");
        return FuzzOutcome.Accepted;
    }

    private static IEnumerable<byte[]> Texts(params string[] texts) => texts.Select(Encoding.Latin1.GetBytes);

    private static byte[][] Tokens(params string[] texts) => [.. Texts(texts)];

    private static FuzzOutcome ReadWriteQuery(byte[] input, FuzzMeter meter)
    {
        var query = Encoding.Latin1.GetString(input);
        KeyWriteOptions options;
        KevaFailure? failure;
        using (meter.Measure())
        {
            failure = KeyWriteOptions.TryRead("PUT", query, new HeaderDictionary(), "k"u8.ToArray(), out options);
        }

        if (failure is not null)
        {
            CommandJson.CheckReadable(failure.Message);
            return FuzzOutcome.Refused(failure.Message);
        }

        FuzzCheck.That(options.TimeToLive > 0 == query.Contains("ttl=", StringComparison.Ordinal), "who asks for an end gets one");
        FuzzCheck.That(
            options.Session != UInt128.Zero == query.Contains("session=", StringComparison.Ordinal), "who names a session gets it");
        return FuzzOutcome.AcceptedAs(options.IsPlain ? "" : "limited");
    }

    private static FuzzOutcome ReadParametersOfGossip(byte[] input, FuzzMeter meter)
    {
        var query = Encoding.Latin1.GetString(input);
        bool isRead;
        UrlParameters? parameters;
        KevaFailure? failure;
        using (meter.Measure())
        {
            isRead = UrlParameters.TryParse(query, ["from", "to", "tag"], out parameters, out failure);
        }

        if (!isRead)
        {
            FuzzCheck.That(failure is { Message.Length: > 0 }, "a refusal has a reason");
            CommandJson.CheckReadable(failure!.Message);
            return FuzzOutcome.Refused(failure.Message);
        }

        FuzzCheck.That(parameters!.All("tag").Count() <= 32, "there is a limit to their number");
        return FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadCommand(byte[] input, FuzzMeter meter)
    {
        bool isCommand;
        JsonCommand? command;
        KevaFailure? failure;
        using (meter.Measure())
        {
            isCommand = JsonCommandParser.TryParse(input, MaxKeyBytes, MaxValueBytes, out command, out failure);
        }

        var expected = CommandJson.Expect(input, MaxKeyBytes, MaxValueBytes);
        FuzzCheck.That(isCommand == (expected is not null), $"another reader of JSON agrees ('{failure?.Message}')");
        if (command is null || expected is null)
        {
            FuzzCheck.That(failure is { Message.Length: > 0 }, "a refusal has a reason");
            CommandJson.CheckReadable(failure!.Message);
            return FuzzOutcome.Refused(failure.Message);
        }

        CommandJson.CheckSame(expected, command);
        FuzzCheck.That(
            JsonCommandParser.TryParse(CommandJson.Write(command), MaxKeyBytes, MaxValueBytes, out var again, out _),
            "a command can be read again");
        CommandJson.CheckSame(command, again!);
        return FuzzOutcome.AcceptedAs(command.Verb.ToString());
    }

    private static FuzzOutcome ReadKey(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.Latin1.GetString(input);
        byte[]? key;
        KevaFailure? failure;
        using (meter.Measure())
        {
            KeyDecoder.TryDecode(text, MaxKeyBytes, out key, out failure);
        }

        if (key is null)
        {
            FuzzCheck.That(failure is { Message.Length: > 0 }, "a refusal has a reason");
            return FuzzOutcome.Refused(failure!.Message);
        }

        FuzzCheck.Same(Uri.UnescapeDataString(text), Encoding.UTF8.GetString(key), "another decoder agrees");
        var escaped = string.Concat(key.Select(single => string.Create(CultureInfo.InvariantCulture, $"%{single:x2}")));
        FuzzCheck.That(KeyDecoder.TryDecode(escaped, MaxKeyBytes, out var again, out _), "a key can be read again");
        FuzzCheck.Same(key, again, "a key reads back as it was written");
        return FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadQuery(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.Latin1.GetString(input);
        bool isAccepted;
        ReadConsistency? consistency;
        KevaFailure? failure;
        KevaFailure? none;
        using (meter.Measure())
        {
            isAccepted = ReadParameters.TryParse(text, out consistency, out failure);
            none = ReadParameters.RefuseAny(text);
        }

        var parameters = text.Split('&', StringSplitOptions.RemoveEmptyEntries);
        FuzzCheck.That(none is null == (parameters.Length == 0), "only an empty query has no parameters");
        var expected = parameters switch
        {
            [] => (true, null),
            ["consistency=linearizable"] => (true, ReadConsistency.Linearizable),
            ["consistency=lease"] => (true, ReadConsistency.Lease),
            ["consistency=stale"] => (true, (ReadConsistency?)ReadConsistency.Stale),
            _ => (false, null),
        };
        FuzzCheck.That(isAccepted == expected.Item1 && (!isAccepted || consistency == expected.Item2), "a query is read literally");
        return isAccepted ? FuzzOutcome.AcceptedAs(consistency?.ToString() ?? "") : FuzzOutcome.Refused(failure!.Message);
    }

    private static FuzzOutcome ReadListing(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.Latin1.GetString(input);
        bool isAccepted;
        KeyRange? range;
        ReadConsistency consistency;
        KevaFailure? failure;
        using (meter.Measure())
        {
            isAccepted = ListParameters.TryParse(text, MaxKeyBytes, out range, out consistency, out failure);
        }

        if (!isAccepted)
        {
            FuzzCheck.That(failure is { Error: KevaError.BadRequest, Message.Length: > 0 }, "a refusal has a reason");
            CommandJson.CheckReadable(failure!.Message);
            return FuzzOutcome.Refused(failure.Message);
        }

        // Throws if a parameter is given twice.
        var given = text.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(parameter => parameter.Split('=', 2))
            .ToDictionary(
                parameter => parameter[0],
                parameter => Uri.UnescapeDataString(parameter.ElementAtOrDefault(1) ?? ""),
                StringComparer.Ordinal);
        FuzzCheck.Same(given.GetValueOrDefault("prefix", ""), Encoding.UTF8.GetString(range!.Prefix.Span), "the prefix is what was sent");
        var after = text.Split('&').FirstOrDefault(parameter => parameter.StartsWith("after=", StringComparison.Ordinal))?[6..] ?? "";
        FuzzCheck.Same(
            HttpUtility.UrlDecodeToBytes(after.Replace("+", "%2B", StringComparison.Ordinal)),
            range.After.ToArray(),
            "so is what to begin behind, which need not be UTF-8");
        FuzzCheck.Same(given.GetValueOrDefault("delimiter", ""), Encoding.UTF8.GetString(range.Delimiter.Span), "and the delimiter");
        FuzzCheck.That(
            range.Limit == int.Parse(given.GetValueOrDefault("limit", "1000"), CultureInfo.InvariantCulture)
                && range.Limit is >= 1 and <= 1000,
            "and the limit");
        FuzzCheck.That(range.WithValues == (given.GetValueOrDefault("values") == "true"), "and whether the values are wanted");
        return FuzzOutcome.AcceptedAs(consistency.ToString());
    }

    private static IEnumerable<byte[]> TargetCorpus() =>
        Texts("/", "/v1/storage/key/a%2Fb?x=y", "http://host:1/path?query", "http://host?q", "http://host", "*", "host:80", "/a?b?c");

    private static FuzzOutcome ReadTarget(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.Latin1.GetString(input);
        RequestTarget target;
        using (meter.Measure())
        {
            target = RequestTarget.Parse(text);
        }

        FuzzCheck.That(target.Path.Length > 0, "there is always a path");
        FuzzCheck.That(!target.Path.Contains('?'), "the path ends at the question mark");
        FuzzCheck.That(text.EndsWith(target.Query.ToString(), StringComparison.Ordinal), "the query is the end of the target");
        if (!text.StartsWith('/'))
        {
            return FuzzOutcome.Refused(target.Path[0] == '/' ? "absolute" : "other");
        }

        FuzzCheck.Same(text, target.PathAndQuery, "a target in origin form is kept as it is");
        return FuzzOutcome.AcceptedAs(target.Query.IsEmpty ? "path" : "path and query");
    }

    private static IEnumerable<byte[]> TransactionCorpus() => Texts(
        """{"if":[{"key":"a","revision":7},{"key":"b","exists":false},{"key":"c","val":"x"}],"then":[{"cmd":"set","key":"a","val":"1"}],"else":[{"cmd":"get","key":"a"}]}""",
        """{"then":[{"cmd":"delete","key":"a"},{"cmd":"set","key":"b","val64":"/wD+"}]}""",
        """{"if":[{"key":"a","exists":true}],"else":[{"cmd":"del","key":"a"}]}""");

    private static FuzzOutcome ReadTransaction(byte[] input, FuzzMeter meter)
    {
        bool isRead;
        Transaction? transaction;
        KevaFailure? failure;
        using (meter.Measure())
        {
            isRead = TransactionParser.TryParse(input, MaxKeyBytes, MaxValueBytes, out transaction, out failure);
        }

        if (!isRead)
        {
            CommandJson.CheckReadable(failure!.Message);
            return FuzzOutcome.Refused(failure.Error.ToString());
        }

        FuzzCheck.That(CommandCodec.IsWellFormed(transaction!.Encode(default)), "what is taken can be put into the log");
        FuzzCheck.That(transaction.ContentBytes <= MaxKeyBytes + MaxValueBytes, "a transaction is no longer than the log takes");
        return FuzzOutcome.AcceptedAs(transaction.If.IsEmpty ? "" : "with conditions");
    }

    private static IEnumerable<byte[]> BatchCorpus() => TransactionCorpus()
        .Select(line => (byte[])[.. line, .. "\n{\"idempotency_key\":\"a.1\","u8, .. line[1..]])
        .Append([]);

    private static FuzzOutcome ReadBatch(byte[] input, FuzzMeter meter)
    {
        List<BatchLine> lines;
        using (meter.Measure())
        {
            if (!BatchParser.TryParse(input, MaxKeyBytes, MaxValueBytes, out lines, out var failure))
            {
                return FuzzOutcome.Refused(failure.Error.ToString());
            }
        }

        foreach (var (transaction, refusal) in lines)
        {
            FuzzCheck.That(transaction is null != refusal is null, "each line is either taken or refused");
            FuzzCheck.That(transaction is null || CommandCodec.IsWellFormed(transaction.Encode(default)), "the log takes what is taken");
        }

        return lines.Exists(line => line.Failure is not null) ? FuzzOutcome.Refused("a line") : FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadBatchAnswer(byte[] input, FuzzMeter meter)
    {
        using var measuring = meter.Measure();
        try
        {
            FuzzCheck.That(BatchLines.Read(input, count: 2).Index is 0 or 1, "an answer belongs to a transaction of the request");
            return FuzzOutcome.Accepted;
        }
        catch (IOException)
        {
            return FuzzOutcome.Refused("unreadable");
        }
    }

    private static FuzzOutcome MatchBatch(byte[] input, FuzzMeter meter)
    {
        bool matches;
        using (meter.Measure())
        {
            matches = UnmarkedBatch.IsKeyOfClient(input);
        }

        var isOfClient = Encoding.Latin1.GetString(input).Split('.') is [{ Length: 32 } client, { Length: > 0 } number]
            && client.All(char.IsAsciiHexDigitLower)
            && Guid.ParseExact(client, "N") is { Version: 4, Variant: >= 8 and <= 11 }
            && number.All(char.IsAsciiDigit) && number[0] != '0';
        FuzzCheck.That(matches == isOfClient, "only the keys of the .NET client match");
        return matches ? FuzzOutcome.Accepted : FuzzOutcome.Refused("another client");
    }

    private static IEnumerable<byte[]> HeaderCorpus() => Texts(
        "If-Match: \"17\"",
        "If-None-Match: \"17\", W/\"18\"",
        "If-None-Match: *",
        "If-None-Match: \"a17\", \"117\"\nIf-Match: *",
        "Content-Encoding: gzip",
        "Content-Encoding: Identity",
        "Content-Range: bytes 0-1/2",
        "Origin: http://a:1\nHost: a:1",
        "Origin: http://b\nHost: a",
        "Origin: null\nSec-Fetch-Site: same-origin",
        "Sec-Fetch-Site: cross-site\nOrigin: http://a\nHost: a");

    private static FuzzOutcome ReadHeaders(byte[] input, FuzzMeter meter)
    {
        IHeaderDictionary headers = new HeaderDictionary();
        foreach (var line in Encoding.Latin1.GetString(input).Split('\n'))
        {
            var colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0)
            {
                headers.Append(line[..colon], line[(colon + 1)..].Trim());
            }
        }

        KevaFailure? precondition;
        KevaFailure? unreadable;
        KeyPreconditions? preconditions;
        KevaFailure? crossOrigin;
        bool matches;
        using (meter.Measure())
        {
            precondition = WritePreconditions.Check(headers);
            unreadable = KeyPreconditions.TryRead(headers, out preconditions) ?? WritePreconditions.CheckOthers(headers);
            crossOrigin = CrossOriginGuard.Check(headers, _ => false);
            matches = EntityTags.Matches(headers.IfNoneMatch, "\"17\"");
        }

        string[] conditions = ["If-Match", "If-None-Match", "If-Unmodified-Since", "Content-Range"];
        FuzzCheck.That(precondition is not null || !conditions.Any(headers.ContainsKey), "no condition is ignored");
        FuzzCheck.That(
            unreadable is not null || preconditions is not null || !conditions.Any(headers.ContainsKey),
            "a write with a condition has one, or is refused");
        FuzzCheck.That(headers.ContainsKey("Origin") || crossOrigin is null, "only browsers are asked where a request comes from");
        if (EntityTagList.Parse(headers.IfNoneMatch.ToString()) is { } tags)
        {
            FuzzCheck.That(matches == tags.Any(tag => tag is "17" or "*"), "a tag matches where the list has it");
            FuzzCheck.That(
                unreadable is not null || preconditions is null || headers.IfMatch.Count > 0 || matches != preconditions.AreMetBy(17),
                "a write is refused where a read finds that the client has the value");
        }

        return precondition is null && crossOrigin is null
            ? FuzzOutcome.AcceptedAs(matches ? "matches" : "")
            : FuzzOutcome.Refused($"{precondition?.Message} {crossOrigin?.Message}");
    }

    private static FuzzOutcome WriteNumbers(byte[] input, FuzzMeter meter)
    {
        var plain = new NumberHeader(quoted: false);
        var quoted = new NumberHeader(quoted: true);
        foreach (var number in Enumerable.Range(0, input.Length / 8).Select(i => BitConverter.ToInt64(input, i * 8)))
        {
            string text;
            string tag;
            using (meter.Measure())
            {
                text = plain.TextOf(number).ToString();
                tag = quoted.TextOf(number).ToString();
            }

            FuzzCheck.Same(number.ToString(CultureInfo.InvariantCulture), text, "a number is written as it is");
            FuzzCheck.Same($"\"{text}\"", tag, "a tag is the number in quotes");
        }

        return input.Length >= 8 ? FuzzOutcome.Accepted : FuzzOutcome.Refused("nothing");
    }
}
