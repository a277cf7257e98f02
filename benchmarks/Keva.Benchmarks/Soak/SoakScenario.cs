using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;

namespace Keva.Benchmarks.Soak;

/// <summary>Looks for leaks and wrong answers under a long, light load of all features, while nodes are killed and replaced.</summary>
internal sealed class SoakScenario : IScenario
{
    public const string Name = "soak";

    private const string Title = "five nodes under a steady load of all features, with a kill each minute";

    public IReadOnlyList<(string Name, string Title)> Workloads => [(Name, Title)];

    public bool IsInDefaultRun => false;

    public async Task RunAsync(BenchContext context)
    {
        context.Figures.Describe(Name, Title);
        var directory = context.Options.SoakDirectory ?? Path.Combine(context.Options.Directory, $"{Name}-{Guid.NewGuid():n}");
        var isClean = false;
        try
        {
            await using var cluster = new SoakCluster(KevaBuild.Current.Program, directory, context.OnDeath);
            isClean = await new SoakRun(context, cluster).RunAsync();
        }
        finally
        {
            if (isClean && context.Options.SoakDirectory is null)
            {
                Directory.Delete(directory, recursive: true);
            }
            else
            {
                BenchContext.Progress($"soak: the data and the logs stay in {directory}");
            }
        }
    }
}
