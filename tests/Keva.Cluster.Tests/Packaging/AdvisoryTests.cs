using System.Globalization;
using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>What Keva's build settings make of NuGet's audit. A fake registry has advisories for a package of every project.</summary>
public sealed class AdvisoryTests : IDisposable
{
    private readonly SampleRepository repository = new();
    private readonly string registry = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{FreePorts.Next()}");

    public void Dispose() => repository.Dispose();

    [FactIfCommit("HEAD")]
    public async Task Advisories_of_every_severity_are_warnings_and_do_not_break_the_build()
    {
        using var listener = new HttpListener { Prefixes = { registry + "/" } };
        listener.Start();
        var restoring = repository.RunAsync($"""
            cat > nuget.config <<END
            <configuration>
              <auditSources><clear /><add key='fake' value='{registry}/index.json' allowInsecureConnections='true' /></auditSources>
            </configuration>
            END
            NUGET_HTTP_CACHE_PATH=$PWD/../cache dotnet restore src/Keva.Cli -nodeReuse:false
            """);
        while (listener.GetContextAsync() is var request && await Task.WhenAny(request, restoring) == request)
        {
            var context = await request;
            context.Response.Close(Encoding.UTF8.GetBytes(AnswerTo(context.Request.RawUrl)), willBlock: false);
        }

        var result = await restoring;
        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
        Assert.All(
            ["NU1901", "NU1902", "NU1903", "NU1904"], code => Assert.Contains($"warning {code}", result.Output, StringComparison.Ordinal));
    }

    private string AnswerTo(string? path) => path switch
    {
        "/index.json" => $$"""{"version":"3.0.0","resources":[{"@id":"{{registry}}/pages.json","@type":"VulnerabilityInfo/6.7.0"}]}""",
        "/pages.json" => $$"""[{"@name":"base","@id":"{{registry}}/base.json","@updated":"2026-01-01T00:00:00Z"}]""",
        _ => $$"""{"meziantou.analyzer":[{{string.Join(',', "0123".Select(AdvisoryOf))}}]}""",
    };

    private string AdvisoryOf(char severity) => $$"""{"severity":{{severity}},"url":"{{registry}}/{{severity}}","versions":"[0.0.0, )"}""";
}
