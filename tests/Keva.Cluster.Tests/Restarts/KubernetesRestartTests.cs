using System.Text;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Restarts;

/// <summary><c>deploy/kubernetes-restart</c> with a stand-in for <c>kubectl</c>. Only the pod host3 is out of date.</summary>
public sealed class KubernetesRestartTests(ITestOutputHelper output) : IDisposable
{
    // The status allows the stop, as it does just before another node stops. The file 'budget' allows the eviction.
    private const string Kubectl = """
        #!/bin/sh
        case $* in
          'get statefulset'*) echo 'default 3 1 1' ;;
          'get pods'*metadata.name*)
            printf 'host1,new1,True,\nhost2,new2,True,\n'
            if [ -e evicted ]; then echo 'host3,new3,True,'; else echo 'host3,old3,True,'; fi ;;
          'get pods'*) echo old3 ;;
          exec*http://*) echo '{"may_stop":["host3"]}' ;;
          port-forward*pod/host3*) echo "Forwarding from 127.0.0.1:$PORT -> 3800"; exec tail -f /dev/null ;;
          create*host3/eviction*) if [ -e budget ]; then touch evicted; else echo TooManyRequests; exit 1; fi ;;
          *) exit 1 ;;
        esac
        """;

    private readonly TemporaryDirectory directory = new();

    private bool IsEvicted => File.Exists(directory.Sub("evicted"));

    public void Dispose() => directory.Dispose();

    [FactIfProgram("curl")]
    public async Task A_pod_is_evicted_only_while_it_has_the_stop_permit()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var other = cluster["host1"];
        await Eventually.BecomesTrueAsync(() => TakePermitAsync(other), "host1 has the permit");

        await using var script = Start(cluster["host3"].UserPort);
        await WaitForLineAsync(script, "host1 has the stop permit");
        await AskAsync(other, """{"cancel":true}""");

        // The script returns the permit if Kubernetes refuses the eviction.
        await WaitForLineAsync(script, "does not let host3 stop");
        await Eventually.BecomesTrueAsync(() => TakePermitAsync(other), "host1 has the permit again", TimeSpan.FromSeconds(30));
        directory.WriteFile("budget", "");
        Assert.False(IsEvicted);
        await AskAsync(other, """{"cancel":true}""");

        Assert.Equal(0, (await script.WaitForEndAsync()).ExitCode);
        Assert.True(IsEvicted);
        Assert.Equal("host3", (await AskAsync(other, "{}")).Json.GetProperty("holder").GetString());
    }

    [FactOnLinux]
    public Task A_release_without_permits_is_restarted() => AssertOutcomeAsync("""{"code":"not_found"} 404""", isEvicted: true);

    [FactOnLinux]
    public Task A_token_without_the_right_ends_the_script() => AssertOutcomeAsync("""{"code":"forbidden"} 403""", isEvicted: false);

    private static Task<Answer> AskAsync(NodeUnderTest node, string body) =>
        node.Client.SendAsync(HttpMethod.Post, "/v1/cluster/stop-permit", Encoding.UTF8.GetBytes(body));

    private static async Task<bool> TakePermitAsync(NodeUnderTest node) =>
        (await AskAsync(node, "{}")).Json.GetProperty("granted").GetBoolean();

    private static Task WaitForLineAsync(KevaProcess script, string text) =>
        Eventually.BecomesTrueAsync(() => script.Output.Contains(text, StringComparison.Ordinal), $"the script says '{text}'");

    private async Task AssertOutcomeAsync(string answer, bool isEvicted)
    {
        WriteProgram("curl", $"#!/bin/sh\necho '{answer}'\n");
        directory.WriteFile("budget", "");

        await using var script = Start(port: 1);
        var result = await script.WaitForEndAsync();

        Assert.Equal(isEvicted ? 0 : 1, result.ExitCode);
        Assert.Equal(isEvicted, IsEvicted);
    }

    private KevaProcess Start(int port)
    {
        WriteProgram("kubectl", Kubectl);
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = $"{directory.Path}:{Environment.GetEnvironmentVariable("PATH")}",
            ["PORT"] = $"{port}",
        };
        return KevaProcess.Start([Repository.PathOf("deploy/kubernetes-restart")], environment, directory.Path, program: "sh");
    }

    private void WriteProgram(string name, string text)
    {
        var path = directory.WriteFile(name, text);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }
}
