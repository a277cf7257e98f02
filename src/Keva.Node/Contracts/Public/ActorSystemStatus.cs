namespace Keva.Node.Clustering;

/// <summary>The status of a member in the Akka cluster.</summary>
public enum ActorSystemStatus
{
    Joining,
    Up,
    Unreachable,
    Leaving,
    Down,
}
