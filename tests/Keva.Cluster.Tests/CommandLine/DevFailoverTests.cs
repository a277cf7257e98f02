using System.Net;
using System.Net.Sockets;
using Keva.Cli.Connection;
using Keva.Cli.Hosting;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>When a command leaves the default address for another node of <c>keva dev</c>.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class DevFailoverTests
{
    private static readonly DevRecord Record = new("dev", [3801, 3802]);

    /// <param name="servers">For the ports from 3800 on: the cluster that answers, "-" for none, "?" for a server without an id.</param>
    [Theory]
    [InlineData("- dev dev", "3801 3802 3800")]
    [InlineData("- other dev", "3802 3800")]
    [InlineData("- other ?", null)]
    [InlineData("- - -", null)]
    [InlineData("dev dev dev", null)]
    [InlineData("other dev dev", null)]
    [InlineData("? dev dev", null)]
    public async Task A_command_moves_only_from_an_unused_default_address_to_the_recorded_cluster(string servers, string? expected)
    {
        var address = new NodeAddress(new Uri(NodeAddress.Default), NodeAddress.Default);

        var found = await DevFailover.FindAsync(address, Record, url => Task.FromResult(servers.Split(' ')[url.Port - 3800] switch
        {
            "-" => null,
            "?" => new DevFailover.Answer(ClusterId: null, IsReady: false),
            var id => new DevFailover.Answer(id, IsReady: true),
        }));

        Assert.Equal(expected, found is null ? null : string.Join(' ', found.Others.Prepend(found.Url).Select(url => url.Port)));
        Assert.Equal(expected is null ? null : "dev", found?.ClusterId);
    }

    [Fact]
    public async Task A_server_that_takes_the_connection_and_stays_silent_counts_as_a_stranger()
    {
        using var paused = new TcpListener(IPAddress.Loopback, 0);
        paused.Start();
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMilliseconds(100) };

        var answer = await DevFailover.ProbeAsync(client, new Uri($"http://{paused.LocalEndpoint}"));

        Assert.Equal(new DevFailover.Answer(ClusterId: null, IsReady: false), answer);
    }

    [Theory]
    [InlineData("")]
    [InlineData("dev 3801 38")]
    [InlineData("dev 65536\n")]
    [InlineData("dev example.org:3801\n")]
    public void A_record_that_is_cut_or_names_no_port_is_ignored(string text) => Assert.Null(DevRecord.Parse(text));
}
