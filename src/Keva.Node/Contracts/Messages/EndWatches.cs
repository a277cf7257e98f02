namespace Keva.Node.Contracts.Messages;

/// <summary>This node will apply no further changes, so its watchers must continue at another node.</summary>
internal sealed record EndWatches
{
    public static readonly EndWatches Instance = new();
}
