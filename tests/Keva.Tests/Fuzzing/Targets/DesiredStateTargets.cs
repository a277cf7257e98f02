using Keva.Node.Configuration;
using Keva.Node.Recovery.Unattended;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Recovery;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>The file with the desired state, and the reports that nodes exchange after a loss.</summary>
internal static class DesiredStateTargets
{
    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("desired state", ReadFile, () => [[.. "members = 3\nrecover = '0123456789abcdef'\nsource = 'keva-1'\n"u8]])
        {
            Covers = ["DesiredState.Parse"],
        },
        new FuzzTarget("loss report", ReadReport, () => [LossJudgeTests.LargestReport.Encode()]) { Covers = ["LossReport.Decode"] },
    ];

    private static FuzzOutcome ReadFile(byte[] input, FuzzMeter meter)
    {
        try
        {
            using var measurement = meter.Measure();
            var state = DesiredState.Parse("desired.toml", input);
            FuzzCheck.That(state.Lost is not null || !state.StartsEmpty, "only a named cluster is abandoned");
            return FuzzOutcome.Accepted;
        }
        catch (ConfigurationSyntaxException)
        {
            return FuzzOutcome.Refused("syntax");
        }
    }

    private static FuzzOutcome ReadReport(byte[] input, FuzzMeter meter)
    {
        using var measurement = meter.Measure();
        if (LossReport.Decode(input) is not { } report)
        {
            return FuzzOutcome.Refused("no report");
        }

        var verdict = new LossJudge(report.Desired, ["n1"], new(StringComparer.Ordinal) { ["n1"] = report }).Judge();
        FuzzCheck.That(verdict.Step is null || report.Desired.Lost is not null, "nobody acts without an order");
        return FuzzOutcome.Accepted;
    }
}
