using System.Globalization;
using Keva.Tests.Fuzzing.Engine;

namespace Keva.Tests.Fuzzing;

/// <summary>
/// Feeds arbitrary bytes to each reader. The reader must accept or refuse them quickly, throw only its documented exceptions, and use
/// memory in proportion to the input. An accepted input must be the same after it is written and read again. A finding names the input. For
/// <c>KEVA_FUZZ_SECONDS</c>, see <see cref="FuzzBudget"/>.
/// </summary>
public sealed class FuzzingTests(ITestOutputHelper output)
{
    private static readonly FuzzBudget Budget = FuzzBudget.FromEnvironment();

    public static TheoryData<string> Names => [.. FuzzTargets.All.Select(target => target.Name).Where(Budget.Includes)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Any_input_is_accepted_or_refused_within_the_resource_limits(string name)
    {
        var target = FuzzTargets.All.Single(target => target.Name == name);

        var report = new FuzzCampaign(target, Budget.Seed, Budget.Keep()) { LimitsTime = TimeLimit.AreEnforced }
            .Run(Budget.Allowance(target.Tries, FuzzTargets.All.Count));

        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"KEVA_FUZZ_SEED={Budget.Seed}: {report}"));
        Assert.InRange(report.Accepted, 1, report.Tries - (target.RefusesNothing ? 0 : 1)); // some accepted, some refused
    }
}
