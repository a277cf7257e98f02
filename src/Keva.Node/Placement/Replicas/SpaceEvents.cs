using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>Describes changes of the table of spaces for the cluster's events.</summary>
internal static class SpaceEvents
{
    /// <summary>A sentence for each space or part that has got a new Raft group. The sentences name no prefix of a key.</summary>
    public static IEnumerable<string> Replacements(SpaceTable before, SpaceTable after)
    {
        foreach (var space in after.All.Where(space => before.Named(space.Name) is { } old && old.Group != space.Group))
        {
            var group = space.IsPart ? space.Name : "a space";
            yield return after.RefillOf(space) is { Origin: not null }
                ? $"{group} is rebuilt from a surviving replica; writes that never reached that replica are lost"
                : $"{group} begins again, from a backup or without keys; later writes are lost";
        }
    }
}
