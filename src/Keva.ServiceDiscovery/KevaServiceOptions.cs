using Microsoft.Extensions.ServiceDiscovery;

namespace Keva.ServiceDiscovery;

/// <summary>The settings that services and their callers share. Give both sides the same values.</summary>
public class KevaServiceOptions
{
    /// <summary>An instance's key is this prefix, the service's name, a slash and an id.</summary>
    public string KeyPrefix { get; set; } = "services/";

    /// <summary>How long a crashed instance stays registered: from 2 s to one day.</summary>
    public TimeSpan SessionTime { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The name of the client that <c>AddKeyedKevaClient</c> has added. Null means the client without a name.</summary>
    public string? ClientName { get; set; }

    /// <summary>
    /// For callers: whether a call to an endpoint has the service's name in its <c>Host</c> header. TLS then expects that name in the
    /// certificate, instead of the instance's address. The default is false for all endpoints, as in Microsoft's providers.
    /// </summary>
    public Func<ServiceEndpoint, bool> ShouldApplyHostNameMetadata { get; set; } = static _ => false;

    /// <summary>How often an instance checks its health, and how often a caller checks that Keva is there.</summary>
    internal TimeSpan CheckInterval => SessionTime / 5;

    internal void Validate()
    {
        ArgumentNullException.ThrowIfNull(KeyPrefix);
        ArgumentNullException.ThrowIfNull(ShouldApplyHostNameMetadata);
        ArgumentOutOfRangeException.ThrowIfLessThan(SessionTime, TimeSpan.FromSeconds(2));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SessionTime, TimeSpan.FromDays(1));
    }
}

/// <summary>The settings of an instance that registers itself.</summary>
public sealed class KevaRegistrationOptions : KevaServiceOptions
{
    /// <summary>
    /// The URLs at which callers reach this instance, such as <c>http://10.0.0.7:8080</c>. If the list is empty, the instance registers the
    /// addresses of its web server: with this machine's IP address in place of a wildcard, and with <c>localhost</c> only for callers on
    /// this machine. A URL with a name, such as <c>grpc=http://10.0.0.7:8081</c>, gets only the calls to that name:
    /// <c>http://_grpc.orders</c>.
    /// </summary>
    public IList<string> Addresses { get; } = [];

    /// <summary>How long a stopping instance goes on serving after it has left, so that its callers can notice.</summary>
    public TimeSpan DrainTime { get; set; } = TimeSpan.FromSeconds(2);
}
