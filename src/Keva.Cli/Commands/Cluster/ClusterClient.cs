using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Cluster;

/// <summary>Reads and changes the members of the cluster.</summary>
internal sealed class ClusterClient(NodeConnection node)
{
    /// <summary>How long a removal waits for the member's replicas of spaces to move.</summary>
    private static readonly TimeSpan MoveTimeout = TimeSpan.FromMinutes(30);

    public Task PostAsync(string change, MemberChangeRequest request, CancellationToken cancellation) =>
        node.SendAsync(
            HttpMethod.Post, $"/v1/cluster/{change}", cancellation, KevaJson.Write(request, ApiJson.Default.MemberChangeRequest));

    /// <summary>Removes a running member. Repeats the request while the member's replicas of spaces move to other nodes.</summary>
    public async Task RemoveAsync(string change, MemberChangeRequest request, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var began = Stopwatch.GetTimestamp();
        do
        {
            try
            {
                await PostAsync(change, request, cancellation);
                return;
            }
            catch (KevaException busy) when (busy.Code == "change_under_way" && Stopwatch.GetElapsedTime(began) < MoveTimeout)
            {
                progress.Print(() => $"waiting: {busy.Progress ?? busy.Message}");
            }
        }
        while (await timer.WaitForNextTickAsync(cancellation));
    }

    /// <summary>Removes a failed member. Returns the spaces that needed the member; there are none unless they are abandoned.</summary>
    public async Task<IReadOnlyList<string>> DownAsync(string member, bool force, bool abandonsSpaces, CancellationToken cancellation)
    {
        var body = KevaJson.Write(new MemberChangeRequest(member, force, abandonsSpaces), ApiJson.Default.MemberChangeRequest);
        return (await node.PostAsync("/v1/cluster/down", body, ApiJson.Default.MemberChangeModel, cancellation)).SpacesAtStake ?? [];
    }

    /// <summary>Returns the cluster as the node sees it. This also works without a leader.</summary>
    public async Task<ClusterModel> GetAsync(CancellationToken cancellation)
    {
        var cluster = await node.GetAsync("/v1/cluster", ApiJson.Default.ClusterModel, cancellation);
        return cluster.Members is null || cluster.Members.Any(member => member.Name is null) ? throw KevaJson.NotReadable(null) : cluster;
    }

    /// <summary>Returns the name of the node that is to leave.</summary>
    /// <exception cref="InputException">The user has given several addresses.</exception>
    public async Task<string> NameOfOnlyNodeAsync(CancellationToken cancellation)
    {
        if (node.Node.Others.Count > 0)
        {
            throw new InputException(
                $"{node.Node.Source} has several addresses, but this command is for one node: "
                + "name that node with a single --address, or run keva cluster remove NAME");
        }

        return (await GetAsync(cancellation)).Node ?? throw KevaJson.NotReadable(null);
    }

    /// <summary>Turns a member's address into its name. Returns any other text unchanged, so that the node can refuse it.</summary>
    public async Task<string> NameOfAsync(string member, CancellationToken cancellation)
    {
        // A name never contains a colon.
        var address = MemberNames.HostAndPortOf(member);
        return !address.Contains(':', StringComparison.Ordinal)
            ? member
            : (await GetAsync(cancellation)).Members.FirstOrDefault(one => Is(one.KevaAddress) || Is(one.HttpAddress))?.Name ?? member;

        bool Is(string other) => string.Equals(other, address, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns the problems that the node has noticed, and the state of its backups.</summary>
    public Task<WarningsModel> GetWarningsAsync(CancellationToken cancellation) =>
        node.GetAsync("/v1/warnings", ApiJson.Default.WarningsModel, cancellation);
}
