using System.Text.Json;
using Keva.Cli.Commands.Verification;
using Keva.Cli.Printing;
using Keva.Linearizability;
using Keva.Tests;

namespace Keva.Cluster.Tests.Verification;

/// <summary>The verdict of <c>keva verify</c>, and each line of its report, claim only what the run has checked.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class VerifyReportTests
{
    private static readonly GroupCounts Enough = new(Space: null, Reads: 100, Writes: 100);

    [Theory]
    [InlineData(100, 100, 0, "")]
    [InlineData(100, 100, 200, "")]
    [InlineData(100, 100, 201, nameof(DoubtKind.MostRequestsFailed))]
    [InlineData(99, 5000, 0, nameof(DoubtKind.TooFewAnswers))]
    [InlineData(5000, 99, 0, nameof(DoubtKind.TooFewAnswers))]
    [InlineData(0, 0, 0, nameof(DoubtKind.TooFewAnswers))]
    [InlineData(9, 9, 67, $"{nameof(DoubtKind.TooFewAnswers)} {nameof(DoubtKind.MostRequestsFailed)}")]
    public void The_verdict_is_undecided_if_any_group_answered_too_few_requests(int reads, int writes, int failed, string doubts)
    {
        RunEvidence alone = new([new GroupCounts(Space: null, reads, writes, failed)]);
        RunEvidence inSpace = new([new GroupCounts(Space: null, 9000, 9000), new GroupCounts("cache/", reads, writes, failed)]);

        Assert.All([alone, inSpace], evidence =>
        {
            Assert.Equal(doubts, string.Join(' ', evidence.Doubts.Select(doubt => doubt.Kind)));
            Assert.Equal(doubts.Length == 0 ? RunVerdict.Held : RunVerdict.Undecided, evidence.Verdict);
        });
        Assert.All(inSpace.Doubts, doubt => Assert.Contains("cache/", doubt.Reason, StringComparison.Ordinal));
    }

    [Fact]
    public void Missing_evidence_makes_the_verdict_uncertain_unless_a_violation_was_found()
    {
        var gaps = new Dictionary<DoubtKind, RunEvidence>
        {
            [DoubtKind.TooFewAnswers] = new([Enough with { Reads = 6, Writes = 6 }]),
            [DoubtKind.MostRequestsFailed] = new([Enough with { Failed = 1000 }]),
            [DoubtKind.SpaceRefused] = new([Enough]) { Skipped = [new SkippedSpace("cache/", "forbidden", WasRequested: true)] },
            [DoubtKind.KeysUnread] = new([Enough]) { UnreadKeys = 1 },
            [DoubtKind.MembersUnread] = new([Enough]) { UnreadMembers = ["host3"] },
            [DoubtKind.CheckerGaveUp] = new([Enough]) { UndecidedKeys = 1 },
        };

        Assert.All(Enum.GetValues<DoubtKind>(), kind =>
        {
            var doubt = Assert.Single(gaps[kind].Doubts);
            var report = ReportOf(gaps[kind]);
            Assert.Equal((kind, 7), (doubt.Kind, report.ExitCode));
            Assert.Contains(doubt.Reason, LineOf(report, "verdict"), StringComparison.Ordinal);
            Assert.Equal(doubt.Advice, LineOf(report, "to do"));
            Assert.StartsWith("not certain", LineOf(report, "writes"), StringComparison.Ordinal);
            Assert.StartsWith("not certain", LineOf(report, "reads"), StringComparison.Ordinal);
            Assert.Equal("undecided", JsonOf(report).GetProperty("verdict").GetString());
            Assert.Equal(doubt.Advice, JsonOf(report).GetProperty("advice")[0].GetString());
            Assert.Equal(6, ReportOf(gaps[kind] with { BrokenKeys = 1 }).ExitCode);
        });
    }

    [Fact]
    public void The_report_claims_no_guarantee_if_all_requests_failed()
    {
        var report = ReportOf(new RunEvidence([new GroupCounts(Space: null, Failed: 12)]));

        Assert.All(["writes", "reads", "pauses"], label => Assert.StartsWith("not ", LineOf(report, label), StringComparison.Ordinal));
    }

    [Fact]
    public void The_verdict_on_lost_writes_is_uncertain_after_an_incorrect_read() =>
        Assert.StartsWith("not certain", LineOf(ReportOf(new([Enough]) { BrokenKeys = 1 }), "writes"), StringComparison.Ordinal);

    [Fact]
    public void A_pause_that_outlasts_the_run_has_no_upper_bound()
    {
        var report = ReportOf(new RunEvidence([Enough]));
        report.Failures.Add(new WritePause(0, 10));
        report.Failures.AddUnfinished(new WritePause(20, 25));
        Assert.StartsWith("at most", LineOf(report, "pauses"), StringComparison.Ordinal);

        report.Failures.AddUnfinished(new WritePause(20, 40));
        Assert.DoesNotContain("at most", LineOf(report, "pauses"), StringComparison.Ordinal);
        Assert.True(JsonOf(report).GetProperty("longest_pause_unfinished").GetBoolean());
    }

    [Fact]
    public void Unrequested_spaces_are_listed_briefly_and_do_not_fail_the_run()
    {
        var report = ReportOf(new RunEvidence([Enough])
        {
            Skipped = [.. Enumerable.Range(0, 100).Select(number => new SkippedSpace($"s{number}/", "why", WasRequested: false))],
        });

        Assert.Equal(0, report.ExitCode);
        Assert.Contains("spaces", LineOf(report, "verdict"), StringComparison.Ordinal);
        Assert.Contains("s0/", LineOf(report, "spaces"), StringComparison.Ordinal);
        Assert.DoesNotContain("s99/", LineOf(report, "spaces"), StringComparison.Ordinal);
        Assert.Equal(100, JsonOf(report).GetProperty("unchecked_spaces").GetArrayLength());
    }

    private static VerifyReport ReportOf(RunEvidence evidence)
    {
        var (tally, group, counts) = (new VerifyTally(), new VerifiedGroup(Space: null, "k/"), evidence.Groups[0]);
        tally.Begin([group]);
        foreach (var operation in Enumerable.Repeat(Operation.Read(1, "k/1", 1, 0, 1), (int)counts.Reads)
            .Concat(Enumerable.Repeat(Operation.Set(1, "k/1", 1, 0, 1), (int)counts.Writes)))
        {
            tally.Count(group, operation);
        }

        return new VerifyReport(
            tally, evidence, new OutageLog(ticksPerSecond: 1000), TimeSpan.Zero, [], new RunClock(TimeProvider.System, isLocal: false));
    }

    private static string LineOf(VerifyReport report, string label) =>
        new VerifyText(report).ToText().Split('\n').Single(line => line.StartsWith(label, StringComparison.Ordinal))[label.Length..].Trim();

    private static JsonElement JsonOf(VerifyReport report) =>
        JsonSerializer.SerializeToElement(report.ToOutput(), CliJson.Default.VerifyOutput);
}
