using System.Runtime.CompilerServices;
using Keva.Benchmarks;
using Keva.Benchmarks.Hosts;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A test that needs a <see cref="HostNetwork"/>. It is reported as skipped if this process cannot create one.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactOnHostsAttribute : FactAttribute
{
    private static readonly Lazy<string?> Obstacle = new(FindObstacle);

    public FactOnHostsAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = Obstacle.Value;

    private static string? FindObstacle()
    {
        try
        {
            using var trial = new TestHost(1);
            return null;
        }
        catch (BenchmarkException exception)
        {
            return exception.Message;
        }
    }
}
