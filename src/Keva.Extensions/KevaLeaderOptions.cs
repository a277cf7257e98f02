namespace Keva.Extensions;

/// <summary>The settings of an election.</summary>
public sealed class KevaLeaderOptions
{
    /// <summary>How long a leader that has crashed or is cut off stays the leader: from 2 s to one day.</summary>
    public TimeSpan LeaseTime { get; set; } = TimeSpan.FromSeconds(15);

    /// <inheritdoc cref="Client.KevaLockOptions.HolderName"/>
    public string? HolderName { get; set; }

    /// <summary>The name of the client that <c>AddKeyedKevaClient</c> has added. Null means the client without a name.</summary>
    public string? ClientName { get; set; }
}
