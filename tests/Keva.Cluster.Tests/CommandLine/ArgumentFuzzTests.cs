using System.CommandLine;
using Keva.Cli;
using Keva.Cli.Arguments;
using Keva.Cli.Commands;
using Keva.Cli.Commands.Shell;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class ArgumentFuzzTests
{
    private static readonly string[] Junk =
    [
        "", " ", "-", "--", "---", "=", "--=", "x", "-1", "0", "true", "1e999", "99999999999999999999", "9999999999999d", "1h1",
        "é🙂", "\n", "-a", "a:1", ":", "help", "put", "status", "[", "[]", "[suggest:99]", "[diagram]", "[env:=]", "@file", "/?", "{0}",
        new('x', 300),
    ];

    [Fact]
    public void Fuzzed_argument_lists_are_accepted_or_refused_with_a_specific_error()
    {
        var program = KevaCommands.Create();
        var refused = 0;
        for (var seed = 0; seed < 10_000; seed++)
        {
            var words = Damage(program, new Random(seed));
            var failure = Record.Exception(() => refused += Check(program, words) ? 0 : 1);

            Assert.True(failure is null, $"seed {seed}: keva {string.Join(' ', words.Select(ShellWords.Quote))}\n{failure}");
        }

        Assert.InRange(refused, 3_000, 9_000);
    }

    private static string Spaced(string text) => text.Replace('-', ' ');

    /// <summary>Returns whether the words are accepted.</summary>
    private static bool Check(RootCommand program, List<string> words)
    {
        var parsed = CommandRunner.Parse(program, words);
        var command = parsed.CommandResult.Command;
        var options = HelpText.OptionsOf(command).ToArray();
        if (CommandRunner.Validate(parsed) is { } problem)
        {
            var names = options.Select(option => option.Name.TrimStart('-')).Concat(command.Arguments.Select(argument => argument.Name))
                .Concat(CommandAliases.Translate(program, words).SelectMany(word => word.Split('=')).Select(part => $"'{part}"))
                .Append(HelpText.PathOf(command));
            Assert.True(names.Any(name => Spaced(problem).Contains(Spaced(name), StringComparison.OrdinalIgnoreCase)), problem);
            Assert.DoesNotContain("System.", problem, StringComparison.Ordinal);
            return false;
        }

        // The command's action reads these values, which throws if a value is invalid.
        if (parsed.Action == command.Action)
        {
            Array.ForEach(options, option => parsed.GetResult(option)?.GetValueOrDefault<object>());
            command.Arguments.ToList().ForEach(argument => parsed.GetResult(argument)?.GetValueOrDefault<object>());
        }

        return true;
    }

    private static List<string> Damage(RootCommand program, Random random)
    {
        var words = Pick(ProgramCommands.ValidLines).ToList();
        string[] options = [.. HelpText.OptionsOf(CommandRunner.Parse(program, words).CommandResult.Command).Select(option => option.Name)];
        for (var changes = random.Next(1, 4); changes > 0; changes--)
        {
            var at = random.Next(words.Count + 1);
            var option = options.Length > 0 ? Pick(options) : "--none";
            switch (random.Next(at == words.Count ? 5 : 8))
            {
                case 0: words.Insert(at, Pick(Junk)); break;
                case 1: words.Add(option); break;
                case 2: words.AddRange([option, Pick(Junk)]); break;
                case 3: words.Insert(at, $"{option}={Pick(Junk)}"); break;
                case 4: words.InsertRange(at, [.. words.Skip(random.Next(at + 1)).Take(2)]); break;
                case 5: words.RemoveAt(at); break;
                case 6: words[at] = Pick(Junk); break;
                default: words[at] = words[at].Length > 0 ? words[at].Remove(random.Next(words[at].Length), 1) : "x"; break;
            }
        }

        return words;

        T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];
    }
}
