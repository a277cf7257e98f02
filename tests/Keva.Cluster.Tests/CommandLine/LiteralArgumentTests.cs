using System.Globalization;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The program takes an argument literally or refuses it, but never reinterprets it.</summary>
public sealed class LiteralArgumentTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task Special_characters_in_arguments_and_piped_bytes_are_stored_unchanged()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var allOfAscii = string.Concat(Enumerable.Range(1, 127).Select(number => (char)number));
        foreach (var word in new[] { allOfAscii, "/h", "/?", "-5", "\uFFFD", "-----BEGIN CERTIFICATE-----", "[x]", "a=b", "''", " " })
        {
            Assert.Equal(0, (await node.OperateAsync("kv", "set", word, word)).ExitCode);
            Assert.Equal(word, (await node.OperateAsync("kv", "get", word)).Output);
            Assert.Equal(word, (await node.Client.GetAsync(word)).Text);
        }

        // These words are taken literally only after --.
        foreach (var word in new[] { "-h", "-?", "--help", "--formt", "--format" })
        {
            Assert.Equal(0, (await KevaProcess.RunAsync("kv", "set", "--address", node.Url, "--", word, word)).ExitCode);
            Assert.Equal(word, (await node.Client.GetAsync(word)).Text);
        }

        var allBytes = Enumerable.Range(0, 256).Select(number => (byte)number).ToArray();
        Assert.Equal(0, (await KevaProcess.RunAsync(["kv", "set", "bytes", "-", "--address", node.Url], allBytes)).ExitCode);
        Assert.Equal(allBytes, (await node.OperateAsync("kv", "get", "bytes")).OutputBytes);
    }

    [FactOnLinux]
    public async Task Arguments_with_invalid_UTF8_are_refused()
    {
        for (var number = 0x80; number <= 0xFF; number += 0x15)
        {
            var escape = string.Create(CultureInfo.InvariantCulture, $"\\x{number:x2}");
            foreach (var command in new[]
            {
                $"keva kv set $'k{escape}' v",
                $"keva kv set a $'k{escape}'",
                $"keva config check --working-directory $'k{escape}'",
            })
            {
                var result = await BashCommand.RunAsync(
                    command, Path.GetTempPath(), new Dictionary<string, string>(StringComparer.Ordinal));

                Assert.Equal(2, result.ExitCode);
                Assert.Equal(
                    $"keva: 'k{escape}' is not UTF-8 text, but arguments must be; "
                    + "a value of any bytes can come from the standard input, as in 'keva kv set KEY - < FILE'",
                    Assert.Single(result.ErrorLines));
            }
        }
    }

    [Theory]
    [InlineData(
        "kv set --formt json",
        "there is no option '--formt'; did you mean '--format'? "
        + "To use it as a word, write it after -- ('keva kv set --help' lists the commands and options)")]
    [InlineData("kv set -formt json", "there is no option '-formt'; did you mean '-format'?")]
    [InlineData("kv set a --formt=json", "there is no option '--formt'; did you mean '--format'?")]
    [InlineData("kv get --stal a", "there is no option '--stal'; did you mean '--stale'?")]
    [InlineData("kv delete --recursive", "there is no option '--recursive'; to use it as a word, write it after --")]
    [InlineData("event --coalesc=false restart", "there is no option '--coalesc'; did you mean '--coalesce'?")]
    [InlineData(
        "kv set a -h", "an option for help cannot stand beside other words, and nothing was done; to use it as a word, write it after --")]
    [InlineData("kv set -? a", "an option for help")]
    [InlineData("kv set a --help", "an option for help")]
    [InlineData("event deploy -h", "an option for help")]
    public async Task Unknown_options_and_misplaced_help_flags_are_not_taken_as_keys_or_values(string line, string problem)
    {
        // The command must fail before it sends a request: nothing listens at this address.
        var result = await KevaProcess.RunAsync([.. line.Split(' '), "--address", "http://127.0.0.1:9"]);

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith("keva: " + problem, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
        Assert.Empty(result.Output);
    }

    [Theory]
    [InlineData("-h", "Usage: keva [<command>]")]
    [InlineData("/h", "Usage: keva [<command>]")]
    [InlineData("/?", "Usage: keva [<command>]")]
    [InlineData("kv /?", "Usage: keva kv <command>")]
    [InlineData("kv get -?", "Usage: keva kv get <key>")]
    [InlineData("kv set --address http://127.0.0.1:9 -h", "Usage: keva kv set <key> <value>")]
    [InlineData("cluster remove host3 --help", "Usage: keva cluster remove <member>")]
    public async Task An_unambiguous_help_request_prints_the_usage(string line, string usage)
    {
        var result = await KevaProcess.RunAsync(line.Split(' '));

        Assert.Equal((0, ""), (result.ExitCode, result.Errors));
        Assert.Contains(usage, result.Output, StringComparison.Ordinal);
    }
}
