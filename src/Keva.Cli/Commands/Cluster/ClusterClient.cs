using System.Diagnostics;
using Keva.Cli.Commands.Copies;
using Keva.Client;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Cluster;

/// <summary>Reads and changes the members of the cluster.</summary>
internal sealed class ClusterClient(NodeConnection node)
{
    /// <summary>How long a removal waits for the member's replicas of spaces to move.</summary>
    private static readonly TimeSpan MaxMove = TimeSpan.FromMinutes(30);

    public Task PostAsync(string change, object body, CancellationToken cancellation) =>
        node.SendAsync(HttpMethod.Post, $"/v1/cluster/{change}", cancellation, body);

    /// <summary>Removes a running member. Repeats the request while the member's replicas of spaces move to other nodes.</summary>
    public async Task RemoveAsync(string change, object body, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        using var pause = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var began = Stopwatch.GetTimestamp();
        do
        {
            try
            {
                await PostAsync(change, body, cancellation);
                return;
            }
            catch (KevaException busy) when (busy.Code == "change_under_way" && Stopwatch.GetElapsedTime(began) < MaxMove)
            {
                progress.Show(() => $"waiting: {busy.Message.Split(". ")[0]}");
            }
        }
        while (await pause.WaitForNextTickAsync(cancellation));
    }

    /// <summary>Removes a failed member. Returns the spaces that needed the member; there are none unless they are abandoned.</summary>
    public async Task<IReadOnlyList<string>> DownAsync(string member, bool force, bool abandonsSpaces, CancellationToken cancellation)
    {
        // A node of an older release refuses a request with the field abandon_spaces.
        object body = abandonsSpaces ? new { member, force, abandon_spaces = true } : new { member, force };
        return (await node.PostAsync<RemovalModel>("/v1/cluster/down", body, cancellation)).SpacesAtStake ?? [];
    }

    /// <summary>Returns the cluster as the node sees it. This also works without a leader.</summary>
    public async Task<ClusterModel> GetAsync(CancellationToken cancellation)
    {
        var cluster = await node.GetAsync<ClusterModel>("/v1/cluster", cancellation);
        return cluster.Members is null || cluster.Members.Any(member => member.Name is null) ? throw KevaJson.NotReadable(null) : cluster;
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

    /// <summary>Returns the problems that the node has noticed.</summary>
    public async Task<IReadOnlyList<WarningModel>> GetWarningsAsync(CancellationToken cancellation) =>
        (await node.GetAsync<WarningsModel>("/v1/warnings", cancellation)).Warnings ?? [];

    private sealed record RemovalModel(IReadOnlyList<string>? SpacesAtStake);
}
