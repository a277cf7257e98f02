using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Server;
using Keva.Node.Security.Tls;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Security;

/// <summary>The addresses given to users and dashboards while members differ in whether they accept HTTP or HTTPS.</summary>
public sealed class MemberAddressTests
{
    [Theory]
    [InlineData(TlsMode.Off, false, "http://")]
    [InlineData(TlsMode.Off, true, "http://")]
    [InlineData(TlsMode.Accept, false, "http://")]
    [InlineData(TlsMode.Accept, true, "https://")]
    [InlineData(TlsMode.Send, false, "http://")]
    [InlineData(TlsMode.Required, false, "https://")]
    [InlineData(null, false, "http://")]
    [InlineData(null, true, "https://")]
    public void A_member_URL_keeps_the_scheme_of_the_client_if_the_member_supports_it(TlsMode? member, bool isSecured, string scheme) =>
        Assert.Equal(scheme, MemberUrl.SchemeOf(member, isSecured));

    [Fact]
    public void Member_origins_include_only_the_schemes_that_each_member_serves()
    {
        var service = new ScriptedKeyValueService { View = ViewOf(TlsMode.Required, TlsMode.Accept, TlsMode.Off) };
        var origins = new MemberOrigins(service);

        Assert.Equal(["https://a:1", "http://b:1", "http://c:1"], origins.CspOrigins(isSecured: false));
        Assert.Equal(["https://a:1", "https://b:1", "http://c:1"], origins.CspOrigins(isSecured: true));
        Assert.True(origins.Contains("https://a:1"));
        Assert.False(origins.Contains("http://a:1"));
        Assert.True(origins.Contains("https://b:1"));
        Assert.True(origins.Contains("http://b:1"));
        Assert.False(origins.Contains("https://c:1"));
        Assert.False(origins.Contains("ftp://a:1"));
    }

    private static ClusterView ViewOf(params TlsMode[] modes)
    {
        var view = Views.Leading("host1");
        return view with
        {
            Members = [.. modes.Select((mode, i) =>
                view.Members[0] with { Id = new(10 + (ulong)i), HttpAddress = $"{(char)('a' + i)}:1", Tls = mode })],
        };
    }
}
