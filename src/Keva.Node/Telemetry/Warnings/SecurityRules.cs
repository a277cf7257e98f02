using System.Globalization;
using System.Net;
using Keva.Node.Base.Text;
using Keva.Node.Security;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>The state of the node's TLS.</summary>
/// <param name="ExposedAddress">An address at which other machines reach the node without TLS; null if there is none.</param>
/// <param name="IsInTransition">
/// Whether the cluster is migrating to TLS: the node has a certificate, but still accepts connections without TLS.
/// </param>
/// <param name="Certificate">The first and the last moment at which the certificate is valid (UTC); null without a certificate.</param>
/// <param name="CertificateProblem">
/// Why the certificate files that are on the disk now cannot be used; null if they are valid and the node uses them.
/// </param>
internal sealed record SecurityMeasurements(
    string? ExposedAddress, bool IsInTransition, (DateTime Begins, DateTime Ends)? Certificate, string? CertificateProblem)
{
    /// <summary>An address at which other machines reach the node only with TLS; null if there is none.</summary>
    public string? SecuredAddress { get; init; }

    /// <inheritdoc cref="Security.Admission.AddressAdmission.Refused"/>
    public IReadOnlyList<IPAddress> Refused { get; init; } = [];
}

/// <summary>
/// Says which warnings are about missing TLS, missing tokens or refused strangers. Operators choose how to protect a cluster, so a cluster
/// counts as healthy even with such a warning.
/// </summary>
internal static class UnsecuredWarnings
{
    public static bool Contains(string code) =>
        code is OpenNodeRule.OpenNode or AnonymousRightsRule.AnonymousRights or RefusedAddressesRule.RefusedAddresses;
}

/// <summary>Names the addresses that the node has refused lately. One of them may be an application or a node that should get in.</summary>
internal sealed class RefusedAddressesRule : IWarningRule
{
    public const string RefusedAddresses = "refused_addresses";

    private const int MaxShown = 10;

    public string Code => RefusedAddresses;

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (measurements.Security?.Refused is not [var latest, ..] refused)
        {
            return null;
        }

        var others = refused.Count - MaxShown;
        var rest = others > 0 ? $" and {CountText.Of(others, "other address", "other addresses")}" : "";
        return new Finding(
            $"This node has refused {string.Join(", ", refused.Take(MaxShown))}{rest} in the last minutes.",
            $"To admit a machine or a network, start all nodes with it in --allow (the setting security.allow), as in --allow {latest}.");
    }
}

/// <summary>
/// Warns while requests without a token have rights. Operators grant such rights temporarily, while they roll out tokens to clients.
/// </summary>
internal sealed class AnonymousRightsRule : IWarningRule
{
    public const string AnonymousRights = "anonymous_rights";

    private const int MaxShown = 20;

    public string Code => AnonymousRights;

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (measurements.Anonymous is not { Rights.Count: > 0 } anonymous)
        {
            return null;
        }

        return new Finding(
            $"Requests without a token have the rights {string.Join(", ", anonymous.Rights)}. {DescribeClients(anonymous)}.",
            "Give a token to each client that still sends none. When no node receives requests without a token any more, end these rights: "
            + "keva token anonymous --none.");
    }

    private static string DescribeClients(AnonymousMeasurements anonymous)
    {
        if (anonymous.Clients.Count == 0)
        {
            return $"No such request has come to this node since {TextOf(anonymous.Since)}";
        }

        var clients = anonymous.Clients.Take(MaxShown).Select(
            client => string.Create(
                CultureInfo.InvariantCulture, $"{client.Address} ({client.Requests} so far, the last at {TextOf(client.LastSeen)})"));
        var others = anonymous.Clients.Count - MaxShown;
        var rest = others > 0 ? $" and {CountText.Of(others, "other address", "other addresses")}" : "";
        return $"Such requests came to this node from {string.Join(", ", clients)}{rest}";
    }

    private static string TextOf(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}

/// <summary>Warns if other machines can reach the node, and only their addresses protect it.</summary>
internal sealed class OpenNodeRule : IWarningRule
{
    public const string OpenNode = "open_node";

    public string Code => OpenNode;

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.Security switch
    {
        { ExposedAddress: { } address, IsInTransition: true } => new Finding(
            $"This node still accepts connections without TLS at {address}.",
            "keva cluster status says when all nodes are ready for the next step to TLS. "
            + "In the last step, remove security.transition from the settings."),
        { ExposedAddress: { } address } => new Finding(
            $"This node has no TLS at {address}: "
            + "anybody on the network can read the traffic, and every admitted machine can read and change all data.",
            "keva cert create makes certificates, and a running cluster can change to TLS without downtime."),
        { SecuredAddress: { } address } when measurements.Anonymous is { IsUnlimited: true } => new Finding(
            $"This node asks for no token at {address}: every admitted machine can read and change all data.",
            "keva token create makes the first token, and a running cluster can change to tokens without downtime."),
        _ => null,
    };
}

/// <summary>Warns if the node's certificate is not valid yet, has expired, or will expire soon.</summary>
internal sealed class CertificateExpiryRule : IWarningRule
{
    private static readonly TimeSpan WarningPeriod = TimeSpan.FromDays(30);

    // Some certificates are valid for only one day, and are renewed daily. So warn only in the last third of a certificate's lifetime.
    private const int LifetimeDivisor = 3;

    public string Code => "certificate_ends";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (measurements.Security?.Certificate is not var (notBefore, notAfter))
        {
            return null;
        }

        if (measurements.WallClock.UtcDateTime < notBefore)
        {
            return new Finding(
                $"The certificate of this node is valid only from {CertificateText.TimeOf(notBefore)}: other nodes and users refuse it.",
                "Check the clocks of this machine and of the machine that made the certificate.");
        }

        var left = notAfter - measurements.WallClock.UtcDateTime;
        var early = (notAfter - notBefore) / LifetimeDivisor;
        return left > (early < WarningPeriod ? early : WarningPeriod)
            ? null
            : new Finding(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The certificate of this node {(left > TimeSpan.Zero ? "is valid until" : "was valid until")} "
                    + $"{notAfter:yyyy-MM-dd HH:mm} UTC{(left > TimeSpan.Zero ? "" : ": other nodes and users refuse it")}."),
                "Renew it: keva cert create DIRECTORY does so, and the node takes the new files without a restart.");
    }
}

/// <summary>Warns if the files of the certificate have changed and cannot be used.</summary>
internal sealed class CertificateFileRule : IWarningRule
{
    public string Code => "certificate_unusable";

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.Security?.CertificateProblem is { } problem
        ? new Finding(
            $"The node keeps using its last certificate, because it cannot use the present files: {problem}",
            "The node could not serve after a restart with these files. Correct them, and the node loads them by itself.")
        : null;
}
