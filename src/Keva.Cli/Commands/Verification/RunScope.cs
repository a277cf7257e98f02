using Keva.Api;
using Keva.Cli.Commands.Spreading;
using Keva.Cli.Connection;
using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// The spaces that the user wants checked. The default is none, because applications that list or watch a space would take the run's keys
/// for their own settings or jobs.
/// </summary>
internal sealed record SpaceSelection(IReadOnlyList<string> Named, bool IsAll)
{
    public static SpaceSelection All { get; } = new([], IsAll: true);

    public bool IsAny => IsAll || Named.Count > 0;

    public bool Contains(string space) => IsAll || Named.Contains(space, StringComparer.Ordinal);
}

/// <summary>Where a run has keys, and which spaces the run leaves out.</summary>
/// <param name="Groups">The Raft groups with keys of the run. The first group has the keys below <see cref="VerifyRun.KeyPrefix"/>.</param>
/// <param name="Skipped">The other spaces.</param>
internal sealed record RunScope(IReadOnlyList<VerifiedGroup> Groups, IReadOnlyList<SkippedSpace> Skipped)
{
    private const string NotRequested = "add --all-spaces or --space PREFIX";

    // If a trial fails halfway, its key soon disappears by itself.
    private static readonly TimeSpan ProbeTimeToLive = TimeSpan.FromMinutes(1);

    /// <summary>Whether the keys of at least one of the <see cref="Groups"/> are spread over the parts.</summary>
    public bool IsSpread { get; private init; }

    /// <summary>Lists the spaces, and tries a key in each group that the run is to check.</summary>
    /// <param name="connect">Returns a new requester. A shared one would batch the requests to healthy and to dead spaces.</param>
    /// <param name="prefix">The prefix of the run's keys. In a space, this prefix follows the prefix of the space.</param>
    /// <param name="choice">The spaces to check.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="KevaException">The cluster refuses the first key, or a named space does not exist.</exception>
    public static async Task<RunScope> FindAsync(
        Func<Requester> connect, string prefix, SpaceSelection choice, CancellationToken cancellation)
    {
        // After the trial's linearizable read, this requester's node knows all spaces.
        var cluster = connect();
        var first = new VerifiedGroup(Space: null, prefix);
        await ProbeAsync(cluster, first, cancellation);
        SpacesModel listed;
        try
        {
            listed = await new KevaClient(cluster).Operations.ListSpacesAsync(cancellation);
        }
        catch (KevaException exception)
        {
            return new RunScope([first], [new SkippedSpace(null, RequestFailure.ReasonOf(exception), choice.IsAny)]);
        }

        // The name of a part is no prefix. The run reaches the parts through the spread prefixes, and treats each of these like a space.
        var layout = listed.Spaces.Any(each => SpreadModel.IsPart(each.Prefix)) || listed.Hidden > 0
            ? await SpreadClient.GetAsync(cluster, cancellation)
            : SpreadModel.None;
        var spread = layout.Rules
            .Where(rule => rule.Home == SpreadRuleModel.InParts && !prefix.StartsWith(rule.Prefix, StringComparison.Ordinal))
            .Select(rule => rule.Prefix);
        var known = listed.Spaces.Where(each => !each.IsEnding && !SpreadModel.IsPart(each.Prefix)).Select(each => each.Prefix)
            .Union(spread, StringComparer.Ordinal);

        // A space that the node hides from this token may be among the named ones. Its trial then says which right is missing.
        string[] spaces = [.. listed.Hidden > 0 ? known.Union(choice.Named, StringComparer.Ordinal) : known];
        SkippedSpace[] hidden = listed.Hidden > 0 ? [new(null, "the node hides some from this token", choice.IsAll)] : [];
        if (choice.Named.Except(spaces, StringComparer.Ordinal).FirstOrDefault() is { } missing)
        {
            throw new KevaException("not_found", listed.Spaces.Any(each => each.Prefix == missing && !each.IsEnding)
                ? $"'{missing}' is a part, not a prefix; name a spread prefix, or use --all-spaces"
                : $"there is no space '{missing}'; 'keva space list' lists the spaces");
        }

        // Somebody may have made a space for the keys of this command.
        first = first with { Space = spaces.FirstOrDefault(space => prefix.StartsWith(space, StringComparison.Ordinal)) };
        VerifiedGroup[] others = [.. spaces.Where(space => space != first.Space).Select(space => new VerifiedGroup(space, space + prefix))];
        var skipped = await Task.WhenAll(others.Select(SkipAsync));
        VerifiedGroup[] groups = [first, .. others.Where((_, number) => skipped[number] is null)];
        return new RunScope(groups, [.. skipped.OfType<SkippedSpace>(), .. hidden])
        {
            IsSpread = groups.Any(group => layout.RuleOf(group.Prefix)?.Home == SpreadRuleModel.InParts),
        };

        async Task<SkippedSpace?> SkipAsync(VerifiedGroup group)
        {
            if (!choice.Contains(group.Space!))
            {
                return new SkippedSpace(group.Space, NotRequested, WasRequested: false);
            }

            try
            {
                await ProbeAsync(connect(), group, cancellation);
                return null;
            }
            catch (KevaException exception)
            {
                return new SkippedSpace(group.Space, RequestFailure.ReasonOf(exception), WasRequested: true);
            }
        }
    }

    /// <summary>One line for each reason why spaces are left out.</summary>
    public static IEnumerable<string> LinesOf(IEnumerable<SkippedSpace> skipped) =>
        skipped
            .GroupBy(space => space.Reason, space => space.Prefix ?? "spaces", StringComparer.Ordinal)
            .Select(same => $"not checked: {RunEvidence.JoinFirst(same)} ({same.Key})");

    /// <summary>Deletes the keys of a run. Not atomically, because somebody may spread the keys, even during the run.</summary>
    public static async Task DeleteAsync(Requester cluster, string prefix, CancellationToken cancellation)
    {
        var path = SpreadClient.DeletePath(prefix, isAtomic: false);
        await cluster.AskAsync(new NodeRequest("delete", HttpMethod.Delete, path), cancellation);
    }

    /// <summary>Sets, reads and deletes one key before the run, so that the user learns at once if the token lacks a right.</summary>
    private static async Task ProbeAsync(Requester cluster, VerifiedGroup group, CancellationToken cancellation)
    {
        var keva = new KevaClient(cluster);
        await keva.SetAsync(group.ProbeKey, "0", ProbeTimeToLive, cancellation);
        await keva.GetAsync(group.ProbeKey, cancellation);
        await DeleteAsync(cluster, group.Prefix, cancellation);
    }
}
