using Keva.Node.Gateway;

namespace Keva.Node.Routing.Rounds;

/// <summary>
/// Keeps the answers of decided writes back until their groups have resolved the round. Before that, a group does not know the write's
/// revision, and could give a lower one to the client's next write.
/// </summary>
/// <param name="patience">After this time, the client hears that the outcome is unknown.</param>
internal sealed class DecidedWrites(IRoundPorts ports, TimeSpan patience)
{
    private readonly List<Write> writes = [];

    public bool IsEmpty => writes.Count == 0;

    /// <summary>The groups that have left a write waiting since before this time.</summary>
    public IEnumerable<string> GroupsAwaitedSince(TimeSpan time) =>
        writes.TakeWhile(write => write.DecidedAt <= time).SelectMany(write => write.Groups).Distinct(StringComparer.Ordinal);

    public void Add(long round, IReadOnlyCollection<string> groups, RoundRequest request, WriteOutcome outcome)
    {
        if (groups.Count == 0)
        {
            request.Answer(outcome);
        }
        else
        {
            writes.Add(new Write(round, [.. groups], request, outcome, ports.Now));
        }
    }

    /// <summary>The group has resolved all rounds before <paramref name="open"/>.</summary>
    public void OnResolved(string group, long open) => writes.RemoveAll(write =>
    {
        var isDone = write.Round < open && write.Groups.Remove(group) && write.Groups.Count == 0;
        if (isDone)
        {
            write.Request.Answer(write.Outcome);
        }

        return isDone;
    });

    public void FailLate() => writes.RemoveAll(write =>
    {
        var isLate = ports.Now - write.DecidedAt >= patience;
        if (isLate)
        {
            write.Request.Fail(RoundErrors.Unconfirmed(write.Groups));
        }

        return isLate;
    });

    private sealed record Write(long Round, List<string> Groups, RoundRequest Request, WriteOutcome Outcome, TimeSpan DecidedAt);
}
