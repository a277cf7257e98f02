using Keva.Simulator.PlantedBugs;

namespace Keva.Simulator.Tests;

public sealed class BugFileReaderTests
{
    [Fact]
    public void A_bug_file_parses_into_its_metadata_and_edits()
    {
        string[] lines =
        [
            "area: election",
            "what: A server: it votes twice.",
            "seed: 17",
            "",
            "in FollowerRole.On(VoteRequest)",
            "test from: true",
            "after Send with granted:",
            "    if (granted)",
            "    {",
            "        return;",
            "",
            "    }",
            "",
            "in RaftState.VoteFor",
            "skip Check",
            "begin: return;",
        ];

        var bug = BugFileReader.Parse("two-votes", lines);

        Assert.Equal(("two-votes", "election", "A server: it votes twice.", 17), (bug.Name, bug.Area, bug.What, bug.Seed));
        Assert.Equal(
            [
                new BugEdit(6, "FollowerRole.On(VoteRequest)", BugSiteKind.Test, "from", With: null, "true"),
                new BugEdit(
                    7, "FollowerRole.On(VoteRequest)", BugSiteKind.After, "Send", "granted",
                    "if (granted)\n    {\n        return;\n\n    }"),
                new BugEdit(15, "RaftState.VoteFor", BugSiteKind.Skip, "Check", With: null, ""),
                new BugEdit(16, "RaftState.VoteFor", BugSiteKind.Begin, Name: null, With: null, "return;"),
            ],
            bug.Edits);
    }

    [Theory]
    [InlineData("skip Check", "wrong, line 3: 'in' with a type and its member comes first")]
    [InlineData("seed: soon", "wrong, line 3: a seed is a number, not 'soon'")]
    [InlineData(
        "in A.B\nvaleu x: 1",
        "wrong, line 4: 'valeu x: 1' is not understood; "
        + "a change is 'KIND NAME: CODE', and the kinds are value, use, test, result, begin, before, after, skip")]
    [InlineData("in A.B\n<<<", "wrong, line 4: '<<<' is not understood")]
    [InlineData("in A.B\n3 x: 1", "wrong, line 4: '3 x: 1' is not understood")]
    [InlineData("in A.B\ntest: true", "wrong, line 4: 'test' needs a name")]
    [InlineData("in A.B\nresult x: 1", "wrong, line 4: 'result x' takes no name")]
    [InlineData("in A.B\nvalue x", "wrong, line 4: 'value x' needs code behind a colon")]
    [InlineData("in A.B\nskip x: return;", "wrong, line 4: 'skip x' takes no code")]
    [InlineData("in A.B\n\nvalue x with y: a +", "wrong, line 5: the code of 'value x with y' is malformed: ")]
    [InlineData("in A.B\nvalue x: 1; return", "wrong, line 4: the code of 'value x' is malformed: ")]
    [InlineData("in A.B\nbegin: return", "wrong, line 4: the code of 'begin' is malformed: ")]
    [InlineData("in A.B\nbegin: } {", "wrong, line 4: the code of 'begin' is malformed: ")]
    [InlineData("in A.B", "wrong: 'area', 'what', and something that is done otherwise are needed")]
    public void A_wrong_line_is_refused_with_its_number_and_the_reason(string lines, string message)
    {
        var refusal = Assert.Throws<PlantingException>(() =>
            BugFileReader.Parse("wrong", ["area: election", "what: Something.", .. lines.Split('\n')]));

        Assert.StartsWith(message, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("area: election")]
    [InlineData("what: Something.")]
    public void A_bug_file_without_an_area_or_a_description_is_refused(string line) =>
        Assert.Throws<PlantingException>(() => BugFileReader.Parse("wrong", [line, "in A.B", "skip C"]));
}
