using System.Diagnostics;
using System.Text.Json;

namespace Keva.Cluster.Tests.Harness;

/// <summary>The cluster membership as nodes report it.</summary>
internal static class Membership
{
    /// <summary>Waits until each of the nodes shows these members and no others, all of them up, and one leads.</summary>
    /// <returns>How long that took.</returns>
    public static async Task<TimeSpan> WaitForMembersAsync(
        this IReadOnlyCollection<NodeUnderTest> witnesses, IEnumerable<NodeUnderTest> members, int voters)
    {
        var began = Stopwatch.GetTimestamp();
        var names = members.Select(member => member.Name).Order(StringComparer.Ordinal).ToArray();
        var seen = "nothing yet";
        try
        {
            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    var views = await Task.WhenAll(
                        witnesses.Select(async witness => (witness.Name, Picture: await witness.Client.ClusterAsync())));
                    seen = string.Join('\n', views.Select(seen => $"{seen.Name}: {Describe(seen.Picture)}"));
                    return Array.TrueForAll(views, seen => IsComplete(seen.Picture, names, voters));
                },
                $"{string.Join(", ", witnesses.Select(witness => witness.Name))} show the members {string.Join(", ", names)}, "
                + $"{voters} of them voters");
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException($"{exception.Message}; last seen:\n{seen}", exception);
        }

        return Stopwatch.GetElapsedTime(began);
    }

    /// <summary>Waits until each of the nodes shows just these as up in Akka.Cluster.</summary>
    /// <returns>How long that took.</returns>
    public static async Task<TimeSpan> WaitForActorClusterAsync(this IReadOnlyCollection<NodeUnderTest> nodes)
    {
        var began = Stopwatch.GetTimestamp();
        var names = nodes.Select(node => node.Name).Order(StringComparer.Ordinal).ToArray();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var views = await Task.WhenAll(nodes.Select(node => node.Client.ClusterAsync()));
                return views.All(view => view.Members
                    .Where(member => member.Akka == "up")
                    .Select(member => member.Name)
                    .SequenceEqual(names, StringComparer.Ordinal));
            },
            $"{string.Join(", ", names)} are an Akka cluster");
        return Stopwatch.GetElapsedTime(began);
    }

    /// <summary>Waits until the node shows the member with this status.</summary>
    /// <returns>How long that took.</returns>
    public static async Task<TimeSpan> WaitForStatusAsync(this NodeUnderTest witness, string member, string status)
    {
        var began = Stopwatch.GetTimestamp();
        await Eventually.BecomesTrueAsync(
            async () => (await witness.Client.ClusterAsync()).Members.Any(line => line.Name == member && line.Status == status),
            $"{witness.Name} shows {member} as {status}");
        return Stopwatch.GetElapsedTime(began);
    }

    /// <summary>Waits until the witness knows that all members serve. Only these members get new replicas.</summary>
    public static Task WaitUntilMembersServeAsync(this NodeUnderTest witness) => Eventually.BecomesTrueAsync(
        async () => (await witness.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("members").EnumerateArray()
            .All(member => member.GetProperty("status").ValueEquals("up") && member.GetProperty("standing").ValueEquals("serves")),
        $"{witness.Name} knows that all members serve");

    /// <summary>Waits until the node reports that it is not ready, with a reason that contains the given text.</summary>
    public static Task<string> WaitUntilNotReadyAsync(this NodeUnderTest node, string because) =>
        Eventually.ResultOfAsync(
            async () =>
                await node.NotReadyReasonAsync() is { } reason && reason.Contains(because, StringComparison.Ordinal) ? reason : null,
            $"{node.Name} is not ready because '{because}'");

    /// <summary>The name and status of each member that <c>keva members</c> lists.</summary>
    public static async Task<string[]> GossipMembersAsync(this NodeUnderTest witness, params string[] filters)
    {
        var result = await witness.OperateAsync(["members", "--format", "json", .. filters]);
        Assert.True(result.ExitCode == 0, result.Errors);
        using var json = JsonDocument.Parse(result.OutputBytes);
        return [.. json.RootElement.GetProperty("members")
            .EnumerateArray()
            .Select(member => $"{member.GetProperty("name")} {member.GetProperty("status")}")];
    }

    /// <summary>Waits until <c>keva members</c> says this.</summary>
    public static Task WaitUntilSeesAsync(this NodeUnderTest witness, params string[] expected) => Eventually.BecomesTrueAsync(
        async () => (await witness.GossipMembersAsync()).SequenceEqual(expected),
        $"{witness.Name} sees {string.Join(", ", expected)}",
        TimeSpan.FromMinutes(1),
        Eventually.ProgramPollInterval);

    public static string Describe(ClusterResponse view) =>
        $"{view.Leader ?? "nobody"} leads in term {view.Term}; "
        + string.Join(
            ", ", view.Members.Select(member => $"{member.Name} {member.Id} {member.Role} {member.Status} at {member.KevaAddress}"));

    private static bool IsComplete(ClusterResponse view, string[] names, int voters) =>
        view.Leader is not null
        && view.Names.SequenceEqual(names, StringComparer.Ordinal)
        && view.Members.Count(member => member.IsVoter) == voters
        && view.Members.All(member => member.Status == "up");
}
