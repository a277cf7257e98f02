using Keva.Cli.Commands.Restarts;
using Keva.Cli.Printing;
using Keva.Tests;

namespace Keva.Cluster.Tests.Restarts;

[Trait(Tier.Name, Tier.Quick)]
public sealed class ServiceDescriptionTests
{
    // In the format of systemd 252.
    private const string Shown = """
        ExecStart={ path=/opt/keva/keva ; argv[]=/opt/keva/keva start --node-identity db${NUMBER} $MORE $UNSET ; ignore_errors=no ; pid=0 }
        Environment="MORE=--set a=b" NUMBER=1 KEVA__A=unit DOTNET_BUNDLE_EXTRACT_BASE_DIR=/var/cache/keva
        EnvironmentFiles=/etc/keva/environment (ignore_errors=yes)
        EnvironmentFiles=/etc/keva/missing (ignore_errors=yes)
        WorkingDirectory=
        FragmentPath=/etc/systemd/system/keva.service
        """;

    [Fact]
    public void The_options_of_the_service_have_their_variables_expanded()
    {
        var service = ServiceDescription.Parse(Shown, _ => null);

        Assert.Equal(["--node-identity", "db1", "--set", "a=b"], service.Options);
        Assert.Equal(
            ("/opt/keva/keva", "/etc/systemd/system/keva.service", "/"), (service.Program, service.UnitPath, service.WorkingDirectory));
    }

    [Theory]
    [InlineData("KEVA__A=a=b==", "a=b==")]
    [InlineData(" KEVA__A = two words \r", "two words")]
    [InlineData("KEVA__A=\"two words\"", "two words")]
    [InlineData("KEVA__A=first\nKEVA__A='it'", "it")]
    [InlineData("#KEVA__A=comment\n; KEVA__A=comment\nnonsense\n=", "unit")]
    public void An_environment_file_overrides_the_unit(string file, string value) =>
        Assert.Equal(value, ServiceDescription.Parse(Shown, path => path == "/etc/keva/environment" ? file : null).Variables["KEVA__A"]);

    [Fact]
    public void Root_does_not_get_the_cache_directory_of_the_node() =>
        Assert.DoesNotContain("DOTNET_BUNDLE_EXTRACT_BASE_DIR", ServiceDescription.Parse(Shown, _ => null).Variables.Keys);

    [Fact]
    public void A_machine_without_the_service_gets_an_error() =>
        Assert.Throws<InputException>(() => ServiceDescription.Parse("Environment=\nWorkingDirectory=\nFragmentPath=\n", _ => null));
}
