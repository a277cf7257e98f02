using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Verification;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Where <c>keva backup</c> can write to, and how it handles nodes that abort the transfer.</summary>
public sealed class BackupTargetTests(ITestOutputHelper output)
{
    private const string BeginOfBackup = "HTTP/1.1 200 OK\r\nKeva-Node: host9\r\nContent-Length: 1000\r\n\r\n";

    [FactOnLinux]
    public async Task A_backup_can_be_written_to_a_symlink_a_pipe_or_standard_output()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        using var directory = new TemporaryDirectory();
        File.CreateSymbolicLink(directory.Sub("latest.backup"), "today.backup");
        string[] commands =
        [
            "keva backup latest.backup > said; keva backup check today.backup",
            "keva backup /dev/stdout > redirected; keva backup check redirected",
            "keva backup /dev/stdout | keva backup check -",
            "mkfifo pipe; keva backup pipe > said & keva backup check pipe",
            "keva backup >(keva backup check - > checked) > said; while [ ! -s checked ]; do sleep 0.1; done; cat checked",
        ];
        foreach (var command in commands)
        {
            var result = await BashCommand.RunAsync(
                command,
                directory.Path,
                new Dictionary<string, string>(StringComparer.Ordinal) { ["KEVA_ADDRESS"] = cluster.Nodes[0].Url });

            Assert.Equal("", result.Errors);
            Assert.StartsWith("whole: revision ", result.Output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("", "FILE", 0)]
    [InlineData("", "-", 0)]
    [InlineData(BeginOfBackup, "-", 0)]
    [InlineData(BeginOfBackup + "half", "FILE", 0)]
    [InlineData(BeginOfBackup + "half", "-", 1)]
    public async Task An_interrupted_backup_restarts_on_the_next_node_unless_it_has_written_to_a_pipe(
        string answer, string target, int exitCode)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        using var directory = new TemporaryDirectory();
        var file = directory.Sub("nightly.backup");
        using var broken = new TcpListener(IPAddress.Loopback, 0);
        broken.Start();
        var breaking = BreakOffAsync(broken, answer);

        // The second node fails its readiness checks, so that the command begins at the first node even on a busy machine.
        var notReady = new Answer(HttpStatusCode.ServiceUnavailable, [], new Dictionary<string, string>());
        await using var second = new TamperingProxy(
            cluster.Nodes[0], (request, forward) => request.Path == "/health/ready" ? Task.FromResult(notReady) : forward());

        var backup = await KevaProcess.RunAsync(
            "backup", target == "-" ? target : file, "--address", $"http://{broken.LocalEndpoint},{second.Url}");

        Assert.True(backup.ExitCode == exitCode, backup.Errors);
        if (exitCode == 0)
        {
            var check = await KevaProcess.RunAsync(
                ["backup", "check", "-"], target == "-" ? backup.OutputBytes : await File.ReadAllBytesAsync(file));
            Assert.StartsWith("whole: ", check.Output, StringComparison.Ordinal);
        }

        broken.Stop();
        await breaking;
    }

    /// <summary>Answers health checks with 200 and every other request with the given bytes, then closes the connection.</summary>
    private static async Task BreakOffAsync(TcpListener listener, string answer)
    {
        try
        {
            while (true)
            {
                using var client = await listener.AcceptTcpClientAsync();
                await AnswerAsync(client, answer);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The listener was stopped.
        }
    }

    private static async Task AnswerAsync(TcpClient client, string answer)
    {
        try
        {
            using var request = new StreamReader(client.GetStream(), leaveOpen: true);

            // Given several nodes, the program picks one that answers the readiness check.
            var isProbe = (await request.ReadLineAsync())?.Contains("/health/", StringComparison.Ordinal) == true;
            while (await request.ReadLineAsync() is { Length: > 0 })
            {
                // To close a connection with unread bytes resets it, and the client may lose the answer.
            }

            await client.GetStream()
                .WriteAsync(Encoding.ASCII.GetBytes(isProbe ? "HTTP/1.1 200 OK\r\nKeva-Node: host9\r\nContent-Length: 0\r\n\r\n" : answer));
        }
        catch (IOException)
        {
            // The client has gone.
        }
    }
}
