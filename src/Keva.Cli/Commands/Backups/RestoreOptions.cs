using System.CommandLine;
using System.CommandLine.Parsing;
using Keva.Cli.Arguments;
using Keva.Cli.Printing;
using Keva.Node.Base;

namespace Keva.Cli.Commands.Backups;

/// <summary>The options of <c>keva restore</c>, and which of them need each other.</summary>
internal sealed class RestoreOptions
{
    public RestoreOptions()
    {
        Prefix.Validators.Add(ValidatePrefix);
        Key.Validators.Add(ValidateKey);
        Needs(Replace, "--replace needs --prefix or --key", Prefix, Key);
        Needs(Save, "--save needs --replace or --key", Replace, Key);
        Needs(Moment.Cluster, "--cluster needs --until", Moment.Until);
    }

    public Argument<string[]> File { get; } = new("file")
    {
        Description = "the backup file, or '-' to read standard input; with --until, a backup directory (default: the nodes' files)",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public MomentOptions Moment { get; } = new();

    public Option<string?> Directory { get; } = new("--working-directory")
    {
        HelpName = "directory",
        Description = "a new or empty directory in which the new node will keep its data",
    };

    public Option<string> Identity { get; } = new("--node-identity")
    {
        HelpName = "name",
        Description = "the name of the new node",
        DefaultValueFactory = _ => "keva",
    };

    public Option<string[]> Without { get; } = new("--without")
    {
        HelpName = "prefix",
        Description = "do not restore keys that have this prefix; may be repeated",
        DefaultValueFactory = _ => [],
    };

    public Option<string?> Space { get; } = new("--space")
    {
        HelpName = "prefix",
        Description = "restore only the keys of this space, into a running cluster",
    };

    public Option<bool> Spread { get; } = new("--spread")
    {
        Description = "restore all keys into an empty, running cluster, and spread them",
    };

    public Option<bool> Missing { get; } = new("--missing") { Description = "write only the keys that the running cluster lacks" };

    public Option<bool> Replace { get; } = new("--replace") { Description = "with --prefix: also overwrite and delete keys" };

    public Option<string?> Prefix { get; } = new("--prefix")
    {
        HelpName = "prefix",
        Description = "with --missing or --replace: restore only the keys that have this prefix",
    };

    public Option<string?> Key { get; } = new("--key")
    {
        HelpName = "key",
        Description = "make only this key what it was; with --missing, only bring it back",
    };

    public Option<string?> Save { get; } = new("--save")
    {
        HelpName = "file",
        Description = "with --replace: a new file for the present keys (default: keva-replaced-TIME.jsonl)",
    };

    public Option<bool> Yes { get; } = new("--yes")
    {
        Description = "accept a backup that lacks parts; with --space: give up a surviving replica that may be newer than the backup; "
            + "with --replace: do not ask",
    };

    public void AddTo(Command command)
    {
        command.Add(File);
        Option[] all =
            [Moment.Until, Moment.Cluster, Directory, Identity, Without, Space, Spread, Missing, Replace, Prefix, Key, Save, Yes];
        Array.ForEach(all, command.Add);
    }

    public bool Replaces(ParseResult parsed) => parsed.GetValue(Replace) || (parsed.GetValue(Key) is not null && !parsed.GetValue(Missing));

    /// <summary>Returns null if the arguments name exactly one source.</summary>
    public string? FindMistakeInSource(ParseResult parsed)
    {
        var paths = parsed.GetValue(File) ?? [];
        var hasMoment = parsed.GetValue(Moment.Until) is not null;
        if (paths is [_, var second, ..])
        {
            return hasMoment
                ? $"unexpected argument '{Terminal.OneLine(second)}': name one directory, and put a moment with spaces in quotes"
                : $"unexpected argument '{Terminal.OneLine(second)}': only one backup file can be restored";
        }

        var isUndo = hasMoment && (parsed.GetValue(Key) ?? parsed.GetValue(Prefix)) is not null;
        if (paths.Length == 0 && !isUndo)
        {
            return UsageError.Describe(parsed, "'keva restore' needs a file or a directory, or else --until with --key or --prefix");
        }

        return null;
    }

    /// <summary>Returns null if the options name exactly one valid destination.</summary>
    public string? FindMistake(ParseResult parsed)
    {
        var directory = parsed.GetValue(Directory);
        var isForKeys = parsed.GetValue(Space) is not null || parsed.GetValue(Missing) || Replaces(parsed);
        bool[] destinations = [directory is not null, parsed.GetValue(Spread), isForKeys];
        if (destinations.Count(isGiven => isGiven) != 1 || (directory is null && parsed.GetRequiredValue(Without) is [_, ..]))
        {
            return "where to restore the backup? Give --working-directory, and perhaps --without, for the first node of a new cluster, "
                + "or only --space, --spread, --missing or --replace for a running cluster";
        }

        return directory is null ? null
            : NodeName.Validate(parsed.GetRequiredValue(Identity)) is { } problem ? $"--node-identity: {problem}"
            : string.IsNullOrWhiteSpace(directory) ? "--working-directory: the path is empty"
            : null;
    }

    private static void Needs(Option option, string error, params Option[] others) => option.Validators.Add(given =>
    {
        if (!given.Implicit && others.All(other => given.GetResult(other) is null or { Implicit: true }))
        {
            given.AddError(error);
        }
    });

    private void ValidatePrefix(OptionResult given)
    {
        if (given.GetValue(Missing) == given.GetValue(Replace) || given.GetResult(Space) is not null)
        {
            given.AddError("--prefix needs --missing or --replace, and cannot be combined with --space");
        }
        else if (given.Tokens is [{ Value: "" }])
        {
            given.AddError(given.GetValue(Missing)
                ? "--prefix is empty. To restore all missing keys, leave the option out"
                : "--prefix is empty. To replace all keys, restore a new cluster");
        }
    }

    private void ValidateKey(OptionResult given)
    {
        if ((given.GetResult(Prefix) ?? given.GetResult(Space)) is not null || (given.GetValue(Missing) && given.GetValue(Replace)))
        {
            given.AddError("--key cannot be combined with --prefix or --space, and takes only one of --missing and --replace");
        }
        else if (given.Tokens is [{ Value: "" }])
        {
            given.AddError("--key is empty");
        }
    }
}
