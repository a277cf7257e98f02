namespace Keva.Node.Contracts;

/// <summary>What the warnings must know about this node's former cluster. The membership actor writes, and any thread may read.</summary>
internal sealed class FoundingStatus
{
    // Twice the longest time between two attempts of a member with the profile "wan".
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(50);

    private volatile Claim? latest;
    private volatile bool isListening;

    /// <summary>Whether the node has no data, and still listens for the members of a former cluster.</summary>
    public bool IsListening
    {
        get => isListening;
        set => isListening = value;
    }

    /// <summary>A member of another cluster expects one of its nodes at this node's address.</summary>
    public void RecordClaim(string name, string address, TimeSpan now)
    {
        // Keep naming the same member, so that the warning's text does not change with each attempt.
        if (ClaimantAt(now) is null || latest?.Name == name)
        {
            latest = new Claim(name, address, now);
        }
    }

    /// <summary>The node with this name belongs to this node's cluster now.</summary>
    public void Forget(string name)
    {
        if (latest?.Name == name)
        {
            latest = null;
        }
    }

    /// <summary>The name and the address of a member that has recently claimed this node; null if none has.</summary>
    public string? ClaimantAt(TimeSpan now) =>
        latest is { } claim && now - claim.Time < Retention ? $"'{claim.Name}' at {claim.Address}" : null;

    private sealed record Claim(string Name, string Address, TimeSpan Time);
}
