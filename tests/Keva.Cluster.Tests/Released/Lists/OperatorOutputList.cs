using System.Text.Json;
using Keva.Client;
using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The JSON fields of the commands for counters, queues, locks, spaces, backups and tokens. Each command is run.</summary>
internal sealed class OperatorOutputList(ClusterUnderTest cluster)
{
    private readonly PromisedFields fields = new();

    private NodeUnderTest Node => cluster.Nodes[0];

    /// <summary>Takes a healthy cluster of four nodes apart.</summary>
    public async Task<PromisedFields> CurrentAsync()
    {
        await AddKeysAsync();
        await AddQueuesAndLocksAsync();
        await AddSpacesAsync();
        await AddFilesAsync();
        await AddMembersAsync();
        await AddTokensAsync();
        await Node.KillAsync();
        await AddAsync("cluster recover", "--working-directory", Node.DataDirectory, "--yes");
        return fields;
    }

    /// <summary>Needs a node that saves its changes in the directory.</summary>
    public async Task<PromisedFields> OfChangesAsync(string directory)
    {
        await Node.WaitUntilChangesAreSavedAsync();
        await ChangeSteps.WaitForRevisionAsync(directory, (await Node.Client.SetAsync("key", "value")).Revision);
        await AddAsync("backup list", directory);
        await AddAsync("backup history", directory, "key");
        await AddAsync("backup build", directory, "--until", "latest", "--output", Path.Combine(cluster.DirectoryPath, "built"));
        return fields;
    }

    /// <summary>Needs a single node with a quota for <c>settings/</c>. Leaves it with tokens, but anybody may read its metrics.</summary>
    public async Task<PromisedFields> OfSharingAsync()
    {
        var token = Path.Combine(cluster.DirectoryPath, "root.token");
        await File.WriteAllTextAsync(token, await Node.DoAsync(
            "token", "create", "root", "--allow", "admin", "--bootstrap", "--working-directory", Node.DataDirectory));
        await Node.DoAsync("token", "anonymous", "--allow", "metrics", "--token-file", token);
        await AskAsync("token show", "--token-file", token);

        await AskAsync("kv versions keep", "settings/", "--token-file", token);
        await Node.DoAsync("kv", "set", "settings/price", "10", "--token-file", token);
        await Node.DoAsync("kv", "delete", "settings/price", "--token-file", token);
        await AskAsync("kv history", "settings/price", "--token-file", token);
        await AskAsync("kv revert", "settings/price", "--token-file", token);
        await AskAsync("kv versions list", "--token-file", token);
        await AskAsync("kv versions purge", "settings/price", "--token-file", token);
        await AskAsync("kv versions drop", "settings/", "--token-file", token);

        await AskAsync("top", "--token-file", token);
        await AskAsync("cluster await-stop", "--token-file", token);
        return fields;
    }

    private async Task AddKeysAsync()
    {
        await AskAsync("kv incr", "counter");
        await AskAsync("kv touch", "counter", "1h");
        await using var watch = KevaProcess.Start(["kv", "watch", "counter", "--since", "0", "--format", "json", "--address", Node.Url]);
        await Eventually.BecomesTrueAsync(() => watch.Output.Contains('\n', StringComparison.Ordinal), "the watch prints a change");
        Add("kv watch", watch.Output.Split('\n')[0]);
    }

    private async Task AddQueuesAndLocksAsync()
    {
        await AskAsync("queue add", "mail", "job");
        await Node.Client.SetAsync("queue/mail/dead/1", "job");
        await AskAsync("queue show", "mail");
        await AskAsync("queue retry", "mail");
        await AskAsync("queue delete", "mail", "--all-dead");

        await using var keva = new KevaClient(Node.Url);
        await using var held = await keva.AcquireLockAsync("report");
        await AskAsync("locks");
        await AskAsync("locks revoke", "report", "--fence", FormattableString.Invariant($"{held.Fence}"));
    }

    private async Task AddSpacesAsync()
    {
        await Node.WaitUntilMembersServeAsync();
        await AskAsync("space create", "s/");
        var replicas = await cluster.ReplicasOfAsync("s/");
        await AskAsync("space move", "s/", "--from", replicas[0].Name, "--to", cluster.AllBut(replicas)[0].Name);
        await Node.WaitForWholeSpacesAsync();
        await AskAsync("space delete", "s/", "--yes");
    }

    private async Task AddFilesAsync()
    {
        var (backup, keys) = (Path.Combine(cluster.DirectoryPath, "backup"), Path.Combine(cluster.DirectoryPath, "keys.jsonl"));
        await AskAsync("backup", backup);
        await AddAsync("backup check", backup);
        await File.WriteAllTextAsync(keys, """{"key":"imported","val":"x"}""");
        await AskAsync("import", keys);
        await AddAsync("cert create", Path.Combine(cluster.DirectoryPath, "certs"), "--config-file", cluster.ConfigFile);
    }

    private async Task AddMembersAsync()
    {
        var (leaving, dead) = (cluster.Nodes[3], cluster.Nodes[2]);
        await AskAsync("cluster upgrade");
        await AddAsync("cluster leave", "--yes", "--address", leaving.Url);
        await leaving.Process.WaitForEndAsync();
        await cluster.MakeLeaderAsync(Node);
        await AskAsync("cluster step-down", dead.Name);
        await Node.KillAndDetectAsync(dead);
        await AskAsync("cluster down", dead.Name, "--yes");
    }

    private async Task AddTokensAsync()
    {
        var root = await AskAsync("token create", "root", "--allow", "admin", "--bootstrap", "--working-directory", Node.DataDirectory);
        var token = Path.Combine(cluster.DirectoryPath, "root.token");
        await File.WriteAllTextAsync(token, root.GetProperty("token").GetString());
        await AskAsync("token create", "reader", "--allow", "read:*", "--ttl", "1h", "--token-file", token);
        await AskAsync("token anonymous", "--allow", "metrics", "--token-file", token);
        await AskAsync("token list", "--token-file", token);
        await AskAsync("token revoke", "reader", "--token-file", token);
    }

    private Task<JsonElement> AskAsync(string command, params string[] arguments) =>
        AddAsync(command, [.. arguments, "--address", Node.Url]);

    private async Task<JsonElement> AddAsync(string command, params string[] arguments)
    {
        var run = await KevaProcess.RunAsync([.. command.Split(' '), .. arguments, "--format", "json"]);
        Assert.True(run.ExitCode == 0, $"keva {command}: {run.Errors}");
        return Add(command, run.Output);
    }

    private JsonElement Add(string command, string output)
    {
        var document = JsonElement.Parse(output);
        fields.Add($"keva {command} --format json: ", document);
        return document;
    }
}
