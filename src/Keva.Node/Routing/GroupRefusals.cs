using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Names the group in the refusal of a request. Without the name, "no leader" sounds as if the whole cluster were down.</summary>
internal static class GroupRefusals
{
    private const string InDoubt = "The cluster was recovered, and its keys stay closed until all groups serve; nothing was done. "
        + "An operator must go on with keva cluster repair.";

    public static KevaFailure? Explain(KevaFailure? failure, SpaceTable table, ReadOnlySpan<byte> key)
    {
        if (failure is not { Error: KevaError.NoLeader or KevaError.NotReady or KevaError.Joining })
        {
            return failure;
        }

        if (failure.IsWrongGroup && table.Layout.IsInDoubt)
        {
            return failure with { Message = InDoubt };
        }

        return failure is { IsHeld: false, Source: FailureSource.Group } && table.OwnerOf(key) is { IsMain: false } group
            ? failure with { Message = $"This key needs {NameList.JoinSpaces([group.Name])}: {failure.Message}" }
            : failure;
    }
}
