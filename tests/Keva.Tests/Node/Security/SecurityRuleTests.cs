using System.Net;
using Keva.Node.Security;
using Keva.Node.Telemetry.Warnings;
using Keva.Tests.Node.Telemetry;

namespace Keva.Tests.Node.Security;

/// <summary>A node's warnings about its own security.</summary>
public sealed class SecurityRuleTests
{
    private static readonly DateTime Now = WarningRuleTests.Healthy.WallClock.UtcDateTime;

    [Theory]
    [InlineData(365, 31, false)]
    [InlineData(365, 29, true)]
    [InlineData(3, 2, false)]
    [InlineData(3, 0.9, true)]
    [InlineData(365, -1, true)]
    public void The_expiry_warning_starts_weeks_ahead_or_in_the_last_third_of_a_short_validity(double days, double left, bool isTold)
    {
        var ends = Now.AddDays(left);

        var finding = new CertificateExpiryRule()
            .Evaluate(With(new SecurityMeasurements(
                ExposedAddress: null, IsInTransition: false, (ends.AddDays(-days), ends), CertificateProblem: null)));

        Assert.Equal(isTold, finding is not null);
        Assert.Equal(left < 0, finding?.Text.Contains("refuse it", StringComparison.Ordinal) ?? false);
    }

    [Fact]
    public void A_node_warns_of_a_certificate_that_is_not_valid_yet() => Assert.NotNull(new CertificateExpiryRule().Evaluate(
        With(new SecurityMeasurements(
            ExposedAddress: null, IsInTransition: false, (Now.AddDays(1), Now.AddYears(1)), CertificateProblem: null))));

    [Fact]
    public void A_node_that_is_reachable_without_TLS_raises_a_warning()
    {
        var rule = new OpenNodeRule();
        var open = new SecurityMeasurements("10.0.0.1:3700", IsInTransition: false, Certificate: null, CertificateProblem: null);

        Assert.Contains("no TLS at 10.0.0.1:3700", rule.Evaluate(With(open))!.Text, StringComparison.Ordinal);
        Assert.Contains(
            "still accepts connections without TLS", rule.Evaluate(With(open with { IsInTransition = true }))!.Text,
            StringComparison.Ordinal);
        Assert.Null(rule.Evaluate(With(open with { ExposedAddress = null })));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_reachable_node_with_TLS_warns_until_its_cluster_has_tokens(bool lacksTokens)
    {
        var secured = new SecurityMeasurements(ExposedAddress: null, IsInTransition: false, Certificate: null, CertificateProblem: null)
        {
            SecuredAddress = "10.0.0.1:3700",
        };
        var anonymous = new AnonymousMeasurements(Requests: 0, [], Since: default, []) { IsUnlimited = lacksTokens };

        Assert.Equal(lacksTokens, new OpenNodeRule().Evaluate(With(secured) with { Anonymous = anonymous }) is not null);
    }

    [Fact]
    public void The_anonymous_rights_warning_lists_the_clients_without_a_token()
    {
        var since = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var measurements = new AnonymousMeasurements(Requests: 0, ["write:*", "metrics"], since, []);
        string TextWith(params AnonymousClient[] clients) =>
            new AnonymousRightsRule().Evaluate(WarningRuleTests.Healthy with { Anonymous = measurements with { Clients = clients } })!.Text;

        const string Rights = "Requests without a token have the rights write:*, metrics. ";
        Assert.Equal(Rights + "No such request has come to this node since 2030-01-01 00:00:00 UTC.", TextWith());
        Assert.Equal(
            Rights + "Such requests came to this node from 10.0.0.4 (17 so far, the last at 2030-01-01 01:00:00 UTC).",
            TextWith(new AnonymousClient(IPAddress.Parse("10.0.0.4"), 17, since.AddHours(1))));
        var many = Enumerable.Repeat(new AnonymousClient(IPAddress.Loopback, 1, since), 25).ToArray();
        Assert.EndsWith(" and 5 other addresses.", TextWith(many), StringComparison.Ordinal);
        Assert.Null(new AnonymousRightsRule().Evaluate(WarningRuleTests.Healthy with { Anonymous = measurements with { Rights = [] } }));
    }

    [Fact]
    public void An_unusable_certificate_file_raises_a_warning()
    {
        var measurements = new SecurityMeasurements(
            ExposedAddress: null, IsInTransition: false, (Now, Now.AddYears(1)), "security.key: k.pem: it has no private key");

        Assert.Contains("k.pem", new CertificateFileRule().Evaluate(With(measurements))!.Text, StringComparison.Ordinal);
        Assert.Null(new CertificateFileRule().Evaluate(With(measurements with { CertificateProblem = null })));
    }

    private static NodeMeasurements With(SecurityMeasurements measurements) => WarningRuleTests.Healthy with { Security = measurements };
}
