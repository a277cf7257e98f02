using Keva.Tests;

namespace Keva.Cluster.Tests.Promises;

/// <summary>The table of differences in the README.md of this folder.</summary>
internal sealed class DifferenceTable
{
    private const string Any = "all";

    private readonly Row[] rows;

    private DifferenceTable(Row[] rows) => this.rows = rows;

    /// <summary>The page with the table.</summary>
    public static string Page => File.ReadAllText(Repository.PathOf("tests", "Keva.Cluster.Tests", "Promises", "README.md"));

    public IEnumerable<string> Promises => rows.SelectMany(row => row.Promises).Except([Any]);

    public IEnumerable<string> Circumstances => rows.SelectMany(row => row.Circumstances).Except([Any]);

    public IEnumerable<string> Layouts => rows.SelectMany(row => row.Layouts).Except([Any]);

    public IEnumerable<string> Fronts => rows.SelectMany(row => row.Fronts).Except([Any]);

    public static DifferenceTable Read()
    {
        const int LinesOfHeading = 2;
        var lines = Page.Split('\n').Where(line => line.StartsWith('|')).Skip(LinesOfHeading);
        var cells = lines.Select(line => line.Split('|', StringSplitOptions.TrimEntries));
        var read = cells.Select(cell => new Row(ListIn(cell[1]), ListIn(cell[2]), ListIn(cell[3]), ListIn(cell[4]), cell[5].Trim('`')));
        return new DifferenceTable([.. read]);
    }

    public static string NameOf(Layout layout) => layout.ToString().ToLowerInvariant();

    /// <summary>The results that the table names for this combination; empty if the promise must hold.</summary>
    public string[] ResultsOf(string promise, Circumstance circumstance, Layout layout, string front) =>
    [
        .. rows.Where(row => Has(row.Promises, promise) && Has(row.Circumstances, circumstance.Name))
            .Where(row => Has(row.Layouts, NameOf(layout)) && Has(row.Fronts, front))
            .Select(row => row.Result),
    ];

    private static string[] ListIn(string cell) => cell.Split(',', StringSplitOptions.TrimEntries);

    private static bool Has(string[] names, string name) => names is [Any] || names.Contains(name, StringComparer.Ordinal);

    private sealed record Row(string[] Promises, string[] Circumstances, string[] Layouts, string[] Fronts, string Result);
}
