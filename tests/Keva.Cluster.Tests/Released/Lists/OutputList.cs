using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The command output that scripts rely on: JSON fields and the exit codes of errors. Each command is actually run.</summary>
internal static class OutputList
{
    /// <summary>
    /// These commands wait for all gossip members. If an answer is late on a busy machine, they fail but still print their JSON.
    /// </summary>
    private static readonly (string Command, string Arguments)[] AskingAll =
        [("query", "-timeout 500ms load now"), ("reachability", ""), ("keys", "-list")];

    /// <summary>Ordered so that each command succeeds. The last command leaves a single member.</summary>
    private static readonly (string Command, string Arguments)[] Others =
    [
        ("kv set", "PREFIXkey value"),
        ("kv get", "PREFIXkey"),
        ("kv list", "PREFIXkey --values"),
        ("kv delete", "PREFIXkey"),
        ("cluster show", ""),
        ("cluster status", ""),
        ("cluster transfer", ""),
        ("cluster join", "ADDRESS"),
        ("cluster down-unreachable", ""),
        ("members", ""),
        ("event", "deploy 1.4.2"),
        ("rtt", "host1 host2"),
        ("info", ""),
        ("health", ""),
        ("keygen", ""),
        ("config show", ""),
        ("config check", ""),
        ("cluster remove", "host2 --yes"),
    ];

    private static readonly string[] NeedingKey = ["kv get", "kv delete"];

    private static readonly (string Command, string Circumstance)[] Failures =
    [
        ("cluster remove none", "without such a member"),
        ("rtt none", "without such a member"),
        ("cluster transfer", "without anybody else to lead"),
        ("cluster show --address GONE", "without an answer"),
        ("kv get", "with an argument missing"),
        ("cluster show --none", "with an unknown option"),
    ];

    /// <param name="cluster">A healthy cluster of host1 and host2. This method removes host2.</param>
    /// <param name="prefix">The beginning of all keys that the commands use.</param>
    public static async Task<PromisedFields> CurrentAsync(ClusterUnderTest cluster, string prefix)
    {
        var (node, other) = (cluster["host1"], cluster["host2"]);
        await Eventually.BecomesTrueAsync(
            async () => (await node.Client.SendAsync(HttpMethod.Get, "/v1/rtt?from=host1&to=host2")).IsSuccess, "the distance is known");
        await using var monitor = KevaProcess.Start(["monitor", "--format", "json", "--address", node.Url]);
        await using var tail = KevaProcess.Start(["cluster", "tail", "--since", "all", "--format", "json", "--address", node.Url]);
        await Eventually.BecomesTrueAsync(() => monitor.Output.Contains("watching", StringComparison.Ordinal), "the monitor watches");

        var fields = new PromisedFields();
        var asked = await Task.WhenAll(AskingAll.Select(line => RunAsync(node, $"{line.Command} {line.Arguments} --format json")));
        foreach (var (line, run) in AskingAll.Zip(asked))
        {
            fields.Add(NameOf(line.Command), Documents(run.Output).Single());
        }

        // These commands run while host2 is still a member: a space of two members needs both.
        fields.Lines.UnionWith(await Task.WhenAll(NeedingKey.Select(async command =>
            $"keva {command} none without such a key: exit {(await RunAsync(node, $"{command} {prefix}none")).ExitCode}")));

        // Run all commands in one process: the shell executes line after line and stops at the first failure.
        var script = string.Concat(Others.Select(line => $"{line.Command} {line.Arguments} --format json\n"))
            .Replace("ADDRESS", other.PeerAddress, StringComparison.Ordinal)
            .Replace("PREFIX", prefix, StringComparison.Ordinal);
        var shell = await KevaProcess.RunAsync(["shell", "--address", node.Url], Encoding.UTF8.GetBytes(script));
        Assert.True(shell.ExitCode == 0, shell.Errors);
        foreach (var (line, answer) in Others.Zip(Documents(shell.Output)))
        {
            fields.Add(NameOf(line.Command), answer);
        }

        await Eventually.BecomesTrueAsync(
            () =>
                monitor.Output.Contains("\"user\"", StringComparison.Ordinal)
                && tail.Output.Contains("leader_elected", StringComparison.Ordinal),
            "the streams tell what happened");
        foreach (var line in Documents(monitor.Output).Where(line => line.GetProperty("event").GetString() is "user" or "query"))
        {
            fields.Add(NameOf("monitor"), line);
        }

        fields.Add(NameOf("cluster tail"), Documents(tail.Output).First(line => line.GetProperty("event").GetString() == "leader_elected"));
        await other.KillAsync();
        fields.Lines.UnionWith(await Task.WhenAll(Failures.Select(async failure =>
        {
            var run = await RunAsync(node, failure.Command.Replace("GONE", other.Url, StringComparison.Ordinal));
            return $"keva {failure.Command} {failure.Circumstance}: exit {run.ExitCode}";
        })));
        return fields;
    }

    private static string NameOf(string command) => $"keva {command} --format json: ";

    private static Task<ProgramResult> RunAsync(NodeUnderTest node, string command) =>
        KevaProcess.RunAsync(
            command.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["KEVA_ADDRESS"] = node.Url });

    /// <summary>Parses consecutive JSON documents. Ignores an incomplete last line.</summary>
    private static List<JsonElement> Documents(string output)
    {
        var documents = new List<JsonElement>();
        var reader = new Utf8JsonReader(
            Encoding.UTF8.GetBytes(output[..(output.LastIndexOf('\n') + 1)]), new JsonReaderOptions { AllowMultipleValues = true });
        while (reader.Read())
        {
            documents.Add(JsonElement.ParseValue(ref reader));
        }

        return documents;
    }
}
