using Keva.Client;
using Keva.Client.Operations;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// The spaces that the user wants checked. The default is none, because applications that list or watch a space would take the run's keys
/// for their own settings or jobs.
/// </summary>
internal sealed record SpaceChoice(IReadOnlyList<string> Named, bool IsAll)
{
    public static SpaceChoice All { get; } = new([], IsAll: true);

    public bool IsAny => IsAll || Named.Count > 0;

    public bool Contains(string space) => IsAll || Named.Contains(space, StringComparer.Ordinal);
}

/// <summary>Where a run has keys, and which spaces the run leaves out.</summary>
/// <param name="Groups">The Raft groups with keys of the run. The first group has the keys below <see cref="VerifyRun.KeyPrefix"/>.</param>
/// <param name="Skipped">The other spaces.</param>
internal sealed record RunScope(IReadOnlyList<VerifiedGroup> Groups, IReadOnlyList<SkippedSpace> Skipped)
{
    private const string NotAskedFor = "add --all-spaces or --space PREFIX";

    // If a trial fails halfway, its key soon disappears by itself.
    private static readonly TimeSpan TrialTimeToLive = TimeSpan.FromMinutes(1);

    /// <summary>Lists the spaces, and tries a key in each group that the run is to check.</summary>
    /// <param name="connect">Returns a new client. A shared client would batch the requests to healthy and to dead spaces.</param>
    /// <param name="prefix">The prefix of the run's keys. In a space, this prefix follows the prefix of the space.</param>
    /// <param name="choice">The spaces to check.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="KevaException">The cluster refuses the first key, or a named space does not exist.</exception>
    public static async Task<RunScope> FindAsync(
        Func<KevaClient> connect, string prefix, SpaceChoice choice, CancellationToken cancellation)
    {
        // After the trial's linearizable read, this client's node knows all spaces.
        var (keva, first) = (connect(), new VerifiedGroup(Space: null, prefix));
        await TryAsync(keva, first, cancellation);
        SpacesMessage listed;
        try
        {
            listed = await keva.Operations.ListSpacesAsync(cancellation);
        }
        catch (KevaException exception) when (exception.Code is "not_found")
        {
            // A cluster has no spaces while a member runs a release without spaces.
            return new RunScope([first], choice.IsAny ? [new SkippedSpace(null, "the node's release has no spaces", true)] : []);
        }
        catch (KevaException exception)
        {
            return new RunScope([first], [new SkippedSpace(null, RequestFailure.ReasonOf(exception), choice.IsAny)]);
        }

        // A space that the node hides from this token may be among the named ones. Its trial then says which right is missing.
        var known = listed.Spaces.Where(each => !each.IsEnding).Select(each => each.Prefix);
        string[] spaces = [.. listed.Hidden > 0 ? known.Union(choice.Named, StringComparer.Ordinal) : known];
        SkippedSpace[] hidden = listed.Hidden > 0 ? [new(null, "the node hides some from this token", choice.IsAll)] : [];
        if (choice.Named.Except(spaces, StringComparer.Ordinal).FirstOrDefault() is { } missing)
        {
            throw new KevaException("not_found", $"there is no space '{missing}'; 'keva space list' lists the spaces");
        }

        // Somebody may have made a space for the keys of this command.
        first = first with { Space = spaces.FirstOrDefault(space => prefix.StartsWith(space, StringComparison.Ordinal)) };
        VerifiedGroup[] others = [.. spaces.Where(space => space != first.Space).Select(space => new VerifiedGroup(space, space + prefix))];
        var skipped = await Task.WhenAll(others.Select(SkipAsync));
        return new RunScope(
            [first, .. others.Where((_, number) => skipped[number] is null)], [.. skipped.OfType<SkippedSpace>(), .. hidden]);

        async Task<SkippedSpace?> SkipAsync(VerifiedGroup group)
        {
            if (!choice.Contains(group.Space!))
            {
                return new SkippedSpace(group.Space, NotAskedFor, WasAskedFor: false);
            }

            try
            {
                await TryAsync(connect(), group, cancellation);
                return null;
            }
            catch (KevaException exception)
            {
                return new SkippedSpace(group.Space, RequestFailure.ReasonOf(exception), WasAskedFor: true);
            }
        }
    }

    /// <summary>One line for each reason why spaces are left out.</summary>
    public static IEnumerable<string> LinesOf(IEnumerable<SkippedSpace> skipped) =>
        skipped
            .GroupBy(space => space.Reason, space => space.Prefix ?? "spaces", StringComparer.Ordinal)
            .Select(same => $"not checked: {RunEvidence.Some(same)} ({same.Key})");

    /// <summary>Sets, reads and deletes one key before the run, so that the user learns at once if the token lacks a right.</summary>
    private static async Task TryAsync(KevaClient keva, VerifiedGroup group, CancellationToken cancellation)
    {
        await keva.SetAsync(group.TrialKey, "0", TrialTimeToLive, cancellation);
        await keva.GetAsync(group.TrialKey, cancellation);
        await keva.DeletePrefixAsync(group.Prefix, cancellation);
    }
}
