using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Cli.Hosting;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Restarts;

public sealed class StartReportTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly int port = FreePorts.NextRange(3);

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public Task A_node_without_a_cluster_reports_its_start_once_it_listens() => AssertReportedAsync(directory.Sub("notify"));

    [FactOnLinux]
    public Task The_report_also_reaches_an_abstract_socket() => AssertReportedAsync("@" + directory.Path);

    [FactOnLinux]
    public async Task A_node_that_cannot_report_warns_and_keeps_running()
    {
        await using var node = Start(directory.Sub("missing"));

        await Eventually.BecomesTrueAsync(() => node.Errors.Contains("[4003]", StringComparison.Ordinal), "the node warns");
        await ConnectAsync();
    }

    [Theory]
    [InlineData("8:4711", "socket:[4711]", true)]
    [InlineData("8:4711", "socket:[4712]", false)]
    [InlineData("8:4711", "pipe:[4711]", false)]
    [InlineData("8:4711", null, false)]
    [InlineData("", "socket:[]", false)]
    public void Only_the_stream_that_systemd_has_named_is_the_journal(string stream, string? errors, bool isJournal) =>
        Assert.Equal(isJournal, Systemd.IsJournal(stream, errors));

    private async Task AssertReportedAsync(string address)
    {
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(address.Replace('@', '\0')));
        await using var node = Start(address);

        var message = new byte[64];
        var length = await manager.ReceiveAsync(message).WaitAsync(Eventually.Deadline);

        Assert.Equal("READY=1", Encoding.ASCII.GetString(message, 0, length));
        await ConnectAsync();
    }

    private async Task ConnectAsync()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port + 1);
    }

    // No node runs at the address to join.
    private KevaProcess Start(string notifySocket) => KevaProcess.Start(
        ["start", "--node-identity", "db1", "--keva-address", At(0), "--user-address", At(1), "--join", At(2)],
        directory.Path,
        environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["NOTIFY_SOCKET"] = notifySocket });

    private string At(int offset) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port + offset}");
}
