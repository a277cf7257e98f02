using System.Globalization;
using System.Text;
using Keva.Cli.Commands.ImportExport;
using Keva.Client;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>What an export does if the cluster loses its moment, and how it keeps deadlines.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ExportTests
{
    private int attempts;

    [Fact]
    public async Task An_export_that_has_printed_nothing_begins_again()
    {
        using var output = new MemoryStream();
        var export = new Export(output);

        await export.RunAsync(new KevaRange(), range => ReadPage(range, failures: 1));

        Assert.Equal([LineOf("a", 2), LineOf("b", 2)], LinesOf(output));
        Assert.Equal(2, export.Exported);
    }

    [Fact]
    public async Task An_export_that_has_printed_keys_fails()
    {
        using var output = new MemoryStream();
        var export = new Export(output, maxHeldBytes: 1);

        var error = await Assert.ThrowsAsync<KevaException>(() => export.RunAsync(new KevaRange(), range => ReadPage(range, failures: 1)));

        Assert.Equal("compacted", error.Code);
        Assert.Equal([LineOf("a", 1)], LinesOf(output));
    }

    [Fact]
    public async Task An_export_that_always_loses_its_moment_gives_up()
    {
        using var output = new MemoryStream();

        await Assert.ThrowsAsync<KevaException>(() => new Export(output).RunAsync(new KevaRange(), range => ReadPage(range, failures: 9)));

        Assert.Equal((3, 0), (attempts, output.Length));
    }

    [Theory]
    [InlineData(0, 50, 60)]
    [InlineData(20, 30, 40)]
    [InlineData(-600, 60, 60)]
    public async Task The_time_between_an_export_and_its_import_counts_against_a_keys_time_to_live(int minutesAgo, int least, int most)
    {
        var lines = new ExportLines();
        var key = new KevaKey("a", Revision: 1) { TimeToLive = TimeSpan.FromHours(1) };
        lines.Add(key, TimeProvider.System.GetUtcNow() - TimeSpan.FromMinutes(minutesAgo));
        using var file = new MemoryStream(lines.Written.ToArray());

        var entry = await new ImportReader(file).ReadAsync(CancellationToken.None).SingleAsync();

        var milliseconds = long.Parse(entry.TimeToLive![..^"ms".Length], CultureInfo.InvariantCulture);
        Assert.InRange(TimeSpan.FromMilliseconds(milliseconds).TotalMinutes, least, most);
    }

    private static string LineOf(string key, int attempt) => $$"""{"key":"{{key}}","val":"attempt {{attempt}}"}""";

    private static string[] LinesOf(MemoryStream output) =>
        Encoding.UTF8.GetString(output.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <param name="failures">In this many attempts, the second page fails.</param>
    private Task<KevaPage> ReadPage(KevaRange range, int failures)
    {
        Assert.True(range.KeepsMoment);
        var isFirst = range.After is null;
        attempts += isFirst ? 1 : 0;
        if (!isFirst && attempts <= failures)
        {
            return Task.FromException<KevaPage>(new KevaException("compacted", "The moment is lost."));
        }

        var key = new KevaKey(isFirst ? "a" : "b", Revision: 1) { Value = Encoding.UTF8.GetBytes($"attempt {attempts}") };
        return Task.FromResult(new KevaPage([key], [], isFirst ? "a" : null, Revision: 1));
    }
}
