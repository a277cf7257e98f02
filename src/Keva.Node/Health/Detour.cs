namespace Keva.Node.Health;

/// <summary>The names of two members whose link is broken, in alphabetical order, and of the member that relays for them.</summary>
internal sealed record Detour(string One, string Other, string Relay)
{
    /// <summary>Both ends of a link get equal values, so that status can merge their reports.</summary>
    public static Detour Between(string one, string other, string relay) =>
        string.CompareOrdinal(one, other) < 0 ? new(one, other, relay) : new(other, one, relay);
}
