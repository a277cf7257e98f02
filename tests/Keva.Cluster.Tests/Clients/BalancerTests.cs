using System.Diagnostics;
using Keva.Benchmarks.Hosts;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Clients;

/// <summary>Clients know only a balancer that checks no health, so a third of their requests reach the bad node.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class BalancerTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(15);

    [FactIfProgram("nginx")]
    public async Task Behind_nginx_with_hidden_members_a_frozen_node_and_a_rolling_restart_cost_no_lock()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: [.. ElectionTimeouts.Quick, "http.hosts=keva"], onHosts: true);
        var (host, outside) = (cluster.Hosts.Add(), cluster.Hosts.Add());
        var file = Path.Combine(cluster.DirectoryPath, "nginx.conf");
        var servers = string.Concat(cluster.Nodes.Select(node => $"server {node.Address}:{node.UserPort} max_fails=0; "));
        await File.WriteAllTextAsync(file, $$"""
            daemon off; master_process off; pid nginx.pid; events {}
            http {
              access_log off;
              client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
              upstream keva { {{servers}} }
              server { listen {{host.Address}}:8080; location / { proxy_pass http://keva; } }
            }
            """);
        await using var nginx = KevaProcess.Start(["-p", cluster.DirectoryPath, "-e", "stderr", "-c", file], program: "nginx", host: host);
        Array.ForEach(cluster.Nodes, node => cluster.Hosts.Set(outside, node.Host, LinkFault.Cut));
        var (side, url) = (new ClientSide(outside), $"http://{host.Address}:8080");
        using var handler = side.CreateHandler();
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = url, Handler = handler });

        await AssertLocksSurviveAsync(cluster, keva, side, url);
    }

    [FactIfProgram("haproxy")]
    public async Task Behind_HAProxy_that_ends_TLS_no_lock_is_lost_and_no_client_turns_to_plain_HTTP()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var (directory, port) = (cluster.DirectoryPath, FreePorts.Next());
        var created = await BashCommand.RunAsync(
            "keva cert create certs proxy,127.0.0.1 && cat certs/proxy.pem certs/proxy.key > both.pem",
            directory,
            new Dictionary<string, string>());
        Assert.True(created.ExitCode == 0, created.Errors);
        await File.WriteAllTextAsync(Path.Combine(directory, "haproxy.cfg"), $"""
            global
              maxconn 200
            listen keva
              mode http
              timeout connect 5s
              timeout client 50s
              timeout server 50s
              bind 127.0.0.1:{port} ssl crt both.pem
            {string.Concat(cluster.Nodes.Select(node => $"  server {node.Name} {node.Address}:{node.UserPort}\n"))}
            """);
        await using var haproxy = KevaProcess.Start(["-db", "-f", "haproxy.cfg"], directory, program: "haproxy");
        var (side, url) = (new ClientSide { AuthorityFile = Path.Combine(directory, "certs", "ca.pem") }, $"https://127.0.0.1:{port}");
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = url, AuthorityFile = side.AuthorityFile });

        await AssertLocksSurviveAsync(cluster, keva, side, url);

        // The members are within reach, and would serve both clients without TLS.
        await using var command = await HoldLockAsync(side, url, "last");
        await haproxy.KillAsync();
        await Assert.ThrowsAsync<KevaException>(() => keva.WithTimeout(TimeSpan.FromSeconds(5)).SetAsync("plain", "1"));
        Assert.Contains("no node has confirmed the lock", (await command.WaitForEndAsync()).Errors, StringComparison.Ordinal);
    }

    private static async Task<KevaProcess> HoldLockAsync(ClientSide side, string url, string name)
    {
        var command = side.Start("lock", name, "--address", url, "--", "sh", "-c", "echo held; exec sleep 600");
        await Eventually.BecomesTrueAsync(() => command.Output.Length > 0 || command.HasExited, "the command holds its lock");
        return command;
    }

    private static async Task AssertLocksSurviveAsync(ClusterUnderTest cluster, KevaClient keva, ClientSide side, string url)
    {
        await using var held = await keva.AcquireLockAsync("application");
        await using var command = await HoldLockAsync(side, url, "command");

        // The reads also disturb the balancer's rotation, so a retry may reach the frozen node again.
        var frozen = await cluster.LeaderAsync();
        frozen.Pause();
        var time = Stopwatch.StartNew();
        await Eventually.BecomesTrueAsync(async () => await keva.GetAsync("none") is null && time.Elapsed > Lease, "a lease has passed");
        frozen.Resume();
        await cluster.WaitUntilReadyAsync();
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync();
            node.Start();
            await cluster.WaitUntilReadyAsync();
        }

        Assert.Equal(held.Fence, (await keva.GetLockHolderAsync("application"))?.Fence);
        Assert.False(held.LostToken.IsCancellationRequested);
        Assert.Equal((false, ""), (command.HasExited, command.Errors));
    }
}
