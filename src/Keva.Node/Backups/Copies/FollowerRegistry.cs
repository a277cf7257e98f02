using System.Text;
using System.Text.Json;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Backups.Copies;

/// <summary>
/// Knows the followers that copy the backups elsewhere. Each follower has a record in group 0, so every node knows it, also after a
/// restart. The record's deadline lies a fixed time after the moment of the copy. So a report is only a renewal, which takes no revision
/// and is no change: an idle cluster stays idle.
/// </summary>
/// <param name="main">Group 0.</param>
internal sealed class FollowerRegistry(IKeyStore main, TimeProvider clock)
{
    public const int MaxFollowers = 16;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(3650);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);

    private static readonly KevaFailure OtherCluster = new(KevaError.WrongCluster, "The copy is of another cluster; nothing was done.");

    private static readonly KevaFailure TooMany = new(
        KevaError.PreconditionFailed, $"The cluster has {MaxFollowers} followers already. Retire one with keva backup retire.");

    private volatile Follower[] known = [];

    /// <summary>The followers that this node's replica had a moment ago.</summary>
    public IReadOnlyList<FollowerModel> Current => [.. known.Select(Describe)];

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var (followers, _) = await ReadAsync(ReadConsistency.Stale);
            if (followers is not null)
            {
                known = followers;
            }

            await Task.Delay(RefreshInterval, clock, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>Registers the follower, if it is new. A report never makes a copy older.</summary>
    /// <remarks>If all places are taken, a new follower replaces the one with the oldest overdue copy.</remarks>
    public async Task<KevaFailure?> ReportAsync(string name, FollowerReportModel report)
    {
        if (report.ClusterId != main.View.ClusterId)
        {
            return OtherCluster;
        }

        var (all, failure) = await ReadAsync(ReadConsistency.Linearizable);
        if (all is null)
        {
            return failure;
        }

        var before = Array.Find(all, follower => follower.Name == name);
        List<TransactionStep> steps = [];
        if (before is null && all.Length >= MaxFollowers)
        {
            // A copy that nobody watches is worse than one warning less about a follower that has stopped.
            if (all.Where(IsOverdue).MaxBy(AgeOf) is not { } stopped)
            {
                return TooMany;
            }

            steps.Add(TransactionStep.Delete(KeyOf(stopped.Name)));
        }

        // Until there is a copy, the deadline tells how long the follower has been without one.
        var reported = report.AgeMs is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : (TimeSpan?)null;
        var age = AgeAfterReport(before, reported);
        var hasCopy = reported is not null || before is { HasCopy: true };
        var state = report with { ClusterId = "", AgeMs = hasCopy ? 0 : null };
        var timeToLive = (long)Math.Max(1, (Lifetime - (age ?? TimeSpan.Zero)).TotalMilliseconds);
        var step = state == before?.State
            ? TransactionStep.Touch(KeyOf(name), timeToLive)
            : TransactionStep.Set(KeyOf(name), JsonSerializer.SerializeToUtf8Bytes(state, ApiJson.Default.FollowerReportModel));
        steps.Add(step with { TimeToLive = timeToLive });
        var outcome = await main.TransactAsync(new Transaction([], [.. steps], []));
        return outcome.Error;
    }

    public async Task<KevaFailure?> RetireAsync(string name)
    {
        var (all, failure) = await ReadAsync(ReadConsistency.Linearizable);
        if (all is null)
        {
            return failure;
        }

        if (!all.Any(follower => follower.Name == name))
        {
            var others = all.Length == 0 ? "none" : NameList.Join(all.Select(follower => follower.Name));
            return new KevaFailure(KevaError.NotFound, $"The cluster has no follower '{name}'. It has {others}.");
        }

        var outcome = await main.TransactAsync(Transaction.Of(TransactionStep.Delete(KeyOf(name))));
        return outcome.Error;
    }

    private static byte[] KeyOf(string name) => [.. SystemKeys.Followers.Span, .. Encoding.UTF8.GetBytes(name)];

    /// <summary>Returns either the followers or a failure.</summary>
    private async Task<(Follower[]? Followers, KevaFailure? Failure)> ReadAsync(ReadConsistency consistency)
    {
        var page = await main.ListAsync(new KeyRange { Prefix = SystemKeys.Followers, WithValues = true }, consistency);
        if (page.Error is { } failure)
        {
            return (null, failure);
        }

        return ([.. page.Keys.Select(Read)], null);

        Follower Read(ListedKey record) => new(
            Encoding.UTF8.GetString(record.Key.Span[SystemKeys.Followers.Length..]),
            JsonSerializer.Deserialize(record.Value.Span, ApiJson.Default.FollowerReportModel)!,
            Lifetime - (record.EndsAt!.Value - clock.GetUtcNow()),
            clock.GetTimestamp());
    }

    private TimeSpan AgeOf(Follower follower) => follower.Age + clock.GetElapsedTime(follower.ReadAt);

    private bool IsOverdue(Follower follower) => (long)AgeOf(follower).TotalSeconds > follower.State.MaxAgeSeconds;

    private TimeSpan? AgeAfterReport(Follower? before, TimeSpan? reported)
    {
        if (before is null)
        {
            return reported;
        }

        var isNewerCopy = reported < AgeOf(before);
        var isFirstCopy = reported is not null && !before.HasCopy;
        return isNewerCopy || isFirstCopy ? reported : AgeOf(before);
    }

    private FollowerModel Describe(Follower follower)
    {
        var seconds = (long)Math.Max(0, AgeOf(follower).TotalSeconds);
        var problem = follower.State.Problem;
        if (problem is null && IsOverdue(follower))
        {
            problem = follower.HasCopy ? "the follower has stopped, or lags behind" : $"there is none after {AgeText.Format(seconds)}";
        }

        return new FollowerModel(follower.Name, follower.HasCopy ? seconds : null, problem);
    }

    /// <param name="State">The last report. Its age is 0 once there is a copy, so that the record need not change.</param>
    private sealed record Follower(string Name, FollowerReportModel State, TimeSpan Age, long ReadAt)
    {
        public bool HasCopy => State.AgeMs is not null;
    }
}
