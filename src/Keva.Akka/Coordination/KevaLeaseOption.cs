using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;

namespace Keva.Coordination;

/// <summary>
/// The settings for leases in a Keva cluster. Pass them to <c>WithKevaLease</c>. An Akka.Hosting option named
/// <c>LeaseImplementation</c> only selects the lease, and ignores these settings. If a property is null, its default value is used.
/// </summary>
public sealed class KevaLeaseOption : LeaseOptionBase
{
    private const int MinRenewals = 5;
    private static readonly TimeSpan AkkaMinInterval = TimeSpan.FromSeconds(5);

    /// <summary>The URLs of nodes, separated by commas. The default is <c>KEVA_ADDRESS</c>.</summary>
    public string? Address { get; set; }

    /// <summary>The token, if the cluster requires one. The default is <c>KEVA_TOKEN</c>.</summary>
    public string? Token { get; set; }

    /// <summary>A PEM file with the certificate authorities that issue the nodes' certificates. The default is <c>KEVA_CA</c>.</summary>
    public string? AuthorityFile { get; set; }

    /// <summary>
    /// The key prefix of all leases. If two Akka clusters have the same name and use the same Keva cluster, they need different prefixes.
    /// </summary>
    public string? KeyPrefix { get; set; }

    /// <summary>How long a lease stays taken after its owner has stopped without releasing it. The default is 120 s.</summary>
    public TimeSpan? HeartbeatTimeout { get; set; }

    /// <summary>
    /// How often the owner renews the lease. The default is a tenth of <see cref="HeartbeatTimeout"/>, but at least 5 s. If that timeout is
    /// shorter than 25 s, the default is a fifth of the timeout.
    /// </summary>
    public TimeSpan? HeartbeatInterval { get; set; }

    /// <summary>How long to wait for an answer from Keva. The default is 5 s.</summary>
    public TimeSpan? LeaseOperationTimeout { get; set; }

    /// <summary>
    /// Akka's default heartbeat interval is at least 5 s, and Akka accepts only intervals below half of the timeout. So with a short
    /// heartbeat timeout, the interval must be shorter than Akka's default. This property returns that interval, or null if Akka's default
    /// is suitable.
    /// </summary>
    private TimeSpan? ShortInterval => HeartbeatTimeout / MinRenewals < AkkaMinInterval ? HeartbeatTimeout / MinRenewals : null;

    /// <inheritdoc/>
    public override string ConfigPath => KevaLease.ConfigPath;

    /// <inheritdoc/>
    public override Type Class => typeof(KevaLease);

    /// <inheritdoc/>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        new HoconLines()
            .Add(ConfigPath + ".address", Address?.ToHocon())
            .Add(ConfigPath + ".token", Token?.ToHocon())
            .Add(ConfigPath + ".authority-file", AuthorityFile?.ToHocon())
            .Add(ConfigPath + ".key-prefix", KeyPrefix?.ToHocon())
            .Add(ConfigPath + ".heartbeat-timeout", HeartbeatTimeout?.ToHocon())
            .Add(ConfigPath + ".heartbeat-interval", (HeartbeatInterval ?? ShortInterval)?.ToHocon())
            .Add(ConfigPath + ".lease-operation-timeout", LeaseOperationTimeout?.ToHocon())
            .PrependTo(builder);
        builder.AddHocon(KevaLease.DefaultConfiguration(), HoconAddMode.Append);
    }
}
