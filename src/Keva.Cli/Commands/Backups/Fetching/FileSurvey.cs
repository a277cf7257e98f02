using System.Diagnostics;
using Keva.Api;

namespace Keva.Cli.Commands.Backups.Fetching;

/// <summary>Asks all members for their files, and waits until the files have the writes from just before the command.</summary>
internal sealed class FileSurvey(ProgressLine progress)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    // Each member saves the whole cluster. So once one member has answered, the others only fill its gaps.
    private static readonly TimeSpan MaxWaitForOthers = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(25);

    private readonly DateTimeOffset began = TimeProvider.System.GetUtcNow();
    private readonly Stopwatch elapsed = Stopwatch.StartNew();

    /// <exception cref="Client.KevaException">The token is refused.</exception>
    public async Task<ClusterListing> RunAsync(ClusterModel view, IReadOnlyList<MemberFiles> members, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var listings = members.Select(member => FirstListingOf(member, view)).ToArray();
        var polls = members.Select((member, at) => PollAsync(member, listings, at, end.Token)).ToArray();
        try
        {
            await WaitAsync(listings, polls, cancellation);
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(polls);
        }

        return new ClusterListing(listings, began);
    }

    private static MemberListing FirstListingOf(MemberFiles member, ClusterModel view)
    {
        var isDown = view.Members.Any(one => one.Name == member.Name && one.Status is "failed" or "left");
        return isDown ? new MemberListing(member.Name) { IsFinal = true, Problem = "that node is down" } : new MemberListing(member.Name);
    }

    private async Task WaitAsync(MemberListing[] listings, Task[] polls, CancellationToken cancellation)
    {
        var deadline = elapsed.Elapsed + MaxWait;
        while (elapsed.Elapsed < deadline && !Array.Exists(polls, poll => poll.IsFaulted))
        {
            var found = new ClusterListing([.. listings], began);
            if (found.IsComplete)
            {
                return;
            }

            if (found.HasFinalList && elapsed.Elapsed + MaxWaitForOthers < deadline)
            {
                deadline = elapsed.Elapsed + MaxWaitForOthers;
            }

            progress.Print(() => "waiting for the latest changes");
            await Task.Delay(CheckInterval, cancellation);
        }
    }

    private async Task PollAsync(MemberFiles member, MemberListing[] listings, int at, CancellationToken end)
    {
        try
        {
            while (!listings[at].IsFinal)
            {
                var askedAfter = elapsed.Elapsed;
                listings[at] = MemberListing.Of(member.Name, await member.ListAsync(end), askedAfter);
                await Task.Delay(AskInterval, end);
            }
        }
        catch (IOException failure)
        {
            listings[at] = new MemberListing(member.Name) { IsFinal = true, Problem = failure.Message };
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            if (listings[at] is { IsFinal: false, List: null })
            {
                listings[at] = listings[at] with { Problem = member.Refusal ?? "that node does not answer" };
            }
        }
    }
}
