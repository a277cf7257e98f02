namespace Keva.Api;

/// <summary>Tells apart errors that share a code.</summary>
internal static class ErrorReasons
{
    /// <summary>An operator has revoked the session.</summary>
    public const string Revoked = "revoked";

    /// <summary>No single Raft group has all keys.</summary>
    public const string NotTogether = "not_together";

    /// <summary>The node gets more writes than it can pass through the log. No other form of the request would do better.</summary>
    public const string Overloaded = "overloaded";

    /// <summary>The node has no data, and so it knows no token.</summary>
    public const string NoData = "no_data";
}
