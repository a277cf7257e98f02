namespace Keva.ServiceDiscovery;

/// <summary>One URL in the value of an instance's key: <c>http://10.0.0.7:8080</c>, or <c>grpc=http://10.0.0.7:8081</c>.</summary>
/// <param name="Name">In lower case; null if the URL serves the calls that name no endpoint.</param>
internal sealed record InstanceEndpoint(Uri Url, string? Name = null)
{
    public bool IsLoopback => Url.IsLoopback || Url.Host.EndsWith(".localhost", StringComparison.Ordinal);

    /// <summary>Returns null if the text has no URL with a host, or if that host is a wildcard.</summary>
    public static InstanceEndpoint? Parse(string text)
    {
        var parts = text.Split('=', 2);
        var name = parts.Length == 2 ? NameOf(parts[0]) : null;
        var address = name is null ? text : parts[1];
        if (!address.Contains("://", StringComparison.Ordinal) || !Uri.TryCreate(address, UriKind.Absolute, out var url))
        {
            return null;
        }

        return ServiceKeys.IsWildcard(url.Host) ? null : new InstanceEndpoint(url, name);
    }

    /// <summary>Returns null if the text cannot be the name in a host such as <c>_grpc.orders</c>.</summary>
    public static string? NameOf(string text)
    {
        var name = text.ToLowerInvariant();
        return ServiceKeys.IsName(name) ? name : null;
    }

    /// <summary>As in Microsoft's configuration provider, a URL without a name also answers to its scheme and to <c>default</c>.</summary>
    public bool AnswersTo(string? wanted)
    {
        var name = string.IsNullOrEmpty(wanted) ? "default" : NameOf(wanted);
        if (name is null)
        {
            return false;
        }

        if (Name is null)
        {
            return name == "default" || name == Url.Scheme;
        }

        return name == Name;
    }

    public override string ToString() => (Name is null ? "" : Name + "=") + Url.AbsoluteUri.TrimEnd('/');
}
