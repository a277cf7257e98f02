using System.Text.Encodings.Web;
using System.Text.Json;
using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Scenarios;

namespace Keva.Benchmarks.Reports;

/// <summary>Writes all figures of all rounds in JSON, for other programs.</summary>
internal static class JsonReport
{
    private static readonly JsonSerializerOptions Format = new()
    {
        WriteIndented = true,
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static void Write(
        string file, Machine machine, BenchOptions options, FigureSet figures, IReadOnlyList<BudgetResult> budgets, string[] failures)
    {
        var report = new
        {
            Machine = machine,
            options.Seconds,
            options.Rounds,
            Workloads = figures.Workloads.Select(workload => new
            {
                Name = workload,
                Title = figures.TitleOf(workload),
                Figures = figures.All.Where(figure => figure.Workload == workload).Select(figure => new
                {
                    figure.System,
                    Metric = figure.Metric.Name,
                    figure.Median,
                    figure.Minimum,
                    figure.Maximum,
                    figure.Rounds,
                }),
            }),
            Budgets = budgets.Select(result => new
            {
                result.Budget.Description,
                Bound = result.Budget.Bound.ToString(),
                Measured = result.Measured?.Value,
                Verdict = result.Verdict.ToString(),
            }),
            Failures = failures,
        };
        File.WriteAllText(file, JsonSerializer.Serialize(report, Format) + "\n");
    }
}
