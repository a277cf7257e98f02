using System.Reflection;
using Keva.Simulator.PlantedBugs;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Keva.Simulator.Tests;

public sealed class BugPlanterTests
{
    private const string Till = """
        namespace Shop;

        public sealed class Till(bool isOpen)
        {
            private readonly List<string> notes = [];

            public int Total { get; private set; }

            private string? Last => notes.LastOrDefault();

            public string Sell(int price, int paid)
            {
                var change = paid - price;
                if (!isOpen || change < 0)
                    return "refused";

                Total += price;
                Note($"for {price}");
                foreach (var coin in Coins(change))
                {
                    Note(text: $"back {coin}");
                }

                return $"{Last?.ToUpperInvariant().Trim()}, {notes.Count} notes, {Total} in all";
            }

            public string Sell(string thing) => thing;

            private void Note(string text) => notes.Add(text);

            private static IEnumerable<int> Coins(int change) => Enumerable.Repeat(1, change);
        }
        """;

    // The same class, written differently and split into two files.
    private const string TillWrittenOtherwise = """
        namespace Shop.Counter
        {
            // Price, change and notes.
            public sealed partial class Till
            {
                private void Note(string text)
                {
                    notes.Add(
                        text); // The last one is shown.
                }

                public string Sell(string thing) { return thing; }

                public string Sell(
                    int cost,
                    int paid)
                {
                    int change = paid
                        - cost;
                    if (change < 0 || !this.isOpen) { return "refused"; }
                    this.Total += cost;
                    Note($"for {cost}");
                    foreach (int coin in Till.Coins(change)) Note(text: $"back {coin}");
                    return $"{this.Last?.ToUpperInvariant().Trim()}, {notes.Count} notes, {Total} in all";
                }
            }
        }
        """;

    private const string RestOfTillWrittenOtherwise = """
        namespace Shop.Counter;

        partial class Till
        {
            private readonly bool isOpen;
            private readonly List<string> notes = new();

            public Till(bool isOpen) => this.isOpen = isOpen;

            private static IEnumerable<int> Coins(int change) { return Enumerable.Repeat(1, change); }

            private string? Last { get { return notes.LastOrDefault(); } }

            public int Total { get; private set; }
        }
        """;

    private static readonly (string Name, string Edits, string Expected)[] Bugs =
    [
        ("value of a variable", "in Till.Sell(int)\nvalue change: 1", "BACK 1, 2 notes, 3 in all"),
        ("value of a loop's variable", "in Till.Sell(int)\nvalue coin: [7]", "BACK 7, 2 notes, 3 in all"),
        ("value of a named argument", "in Till.Sell(int)\nvalue text: \"none\"", "NONE, 3 notes, 3 in all"),
        ("value of a property", "in Till.Sell(int)\nvalue Total: 2 * %value%", "BACK 1, 3 notes, 6 in all"),
        ("use of a call", "in Till.Sell(int)\nuse Coins: [.. %value%, 5]", "BACK 5, 4 notes, 3 in all"),
        ("use behind a question mark", "in Till.Sell(int)\nuse Trim: %value% + \"!\" // loud", "BACK 1!, 3 notes, 3 in all"),
        ("use told apart", "in Till.Sell(int)\nuse change with Coins: 0", "FOR 3, 1 notes, 3 in all"),
        ("test", "in Till.Sell(int)\ntest change: true", "refused"),
        ("test of what is denied", "in Till.Sell(int)\ntest isOpen: false", "refused"),
        ("result", "in Till.Last\nresult: null", ", 3 notes, 3 in all"),
        ("result told apart", "in Till.Sell(int)\nresult with Last: \"sold\"", "sold"),
        ("begin", "in Till.Note\nbegin: return;", ", 0 notes, 3 in all"),
        ("begin with a result", "in Till.Coins\nbegin:\n  if (change == 2)\n  {\n    return [4];\n  }", "BACK 4, 2 notes, 3 in all"),
        ("before", "in Till.Sell(int)\nbefore coin with text: continue;", "FOR 3, 1 notes, 3 in all"),
        ("after", "in Till.Sell(int)\nafter Total: Total++;", "BACK 1, 3 notes, 4 in all"),
        ("skip", "in Till.Sell(int)\nskip text", "FOR 3, 1 notes, 3 in all"),
        ("skip behind an arrow", "in Till.Note\nskip Add", ", 0 notes, 3 in all"),
        ("two places", "in Till.Coins\nresult: []\n\nin Till.Note\nafter Add: notes.Add(text);", "FOR 3, 2 notes, 3 in all"),
    ];

    private static readonly Lazy<Assembly[]> Shops = new(() => [Build(Till), Build(TillWrittenOtherwise, RestOfTillWrittenOtherwise)]);

    public static TheoryData<string> Names => [.. Bugs.Select(bug => bug.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_planted_bug_works_in_any_code_style_and_only_while_enabled(string name)
    {
        foreach (var shop in Shops.Value)
        {
            Assert.Equal("BACK 1, 3 notes, 3 in all", Sell(shop, awake: null));
            Assert.Equal(Bugs.Single(bug => bug.Name == name).Expected, Sell(shop, name));
        }
    }

    [Theory]
    [InlineData("in Till.Sale\nskip Note", "there is no Till.Sale; Till has Coins, Last, Note, Sell")]
    [InlineData("in Shop.Note\nbegin: return;", "there is no Shop.Note; Note is in Till")]
    [InlineData("in Till.Sell\nskip Note", "there are several Till.Sell: Shop.Till.Sell(int, int), Shop.Till.Sell(string)")]
    [InlineData("in Till.Note(int)\nskip Add", "there is no Till.Note(int); Till has Coins, Last, Note, Sell; Note is in Till")]
    [InlineData(
        "in Till.Sell(int)\nvalue rest: 0", "there is no 'value rest' in Till.Sell(int, int); names there are: Total, change, coin, text")]
    [InlineData(
        "in Till.Sell(int)\nskip Note",
        "there are several 'skip Note' in Till.Sell(int, int): 'Note($\"for {price}\");', 'Note(text: $\"back {coin}\");'; "
        + "'with' and another name in the statement tells them apart")]
    [InlineData(
        "in Till.Sell(int)\nskip Note with change",
        "there is no 'skip Note with change' in Till.Sell(int, int); names there are: Note, Total, coin, price, text")]
    public void The_error_for_a_missing_or_ambiguous_name_lists_the_candidates(string edits, string message)
    {
        var refusal = Assert.Throws<PlantingException>(() => Plant([("wrong", edits)], Till));

        Assert.StartsWith($"wrong, line 5: {message}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void All_planting_errors_are_reported_together()
    {
        var refusal = Assert.Throws<PlantingException>(() =>
            Plant([("one", "in Till.Sale\nskip A"), ("two", "in Till.Last\nresult: null\nskip B")], Till));

        Assert.Equal(["one, line 5", "two, line 6"], refusal.Message.Split('\n').Select(line => line.Split(':')[0]));
    }

    [Fact]
    public void A_compiler_error_names_the_bug_that_caused_it()
    {
        var text = Plant([("first", "in Till.Last\nresult: nothing"), ("second", "in Till.Coins\nbegin: return none;")], Till).Single();
        var lines = text.Split('\n');
        var output = string.Concat(new[] { "nothing", "none" }.Select(name =>
        {
            var line = Array.FindIndex(lines, line => line.Contains(name, StringComparison.Ordinal));
            var error =
                $"/copy/Till.cs({line + 1},{lines[line].IndexOf(name, StringComparison.Ordinal) + 1}): error CS0103: "
                + $"There is no {name} [/copy/Shop.csproj]\n";
            return error + "/copy/Till.cs(1,1): warning CS0649: Never mind [/copy/Shop.csproj]\n" + error;
        }));

        Assert.Equal("first: CS0103: There is no nothing\nsecond: CS0103: There is no none", CompilerErrors.Explain(output, _ => text));
        Assert.Equal("no SDK", CompilerErrors.Explain("no SDK", _ => text));
    }

    private static string Sell(Assembly shop, string? awake)
    {
        shop.GetType("Keva.PlantedBug", throwOnError: true)!
            .GetField(BugActivator.Field, BindingFlags.Static | BindingFlags.NonPublic)!
            .SetValue(obj: null, awake);
        var till = shop.GetTypes().Single(type => type.Name == "Till");
        return (string)till.GetMethod("Sell", [typeof(int), typeof(int)])!.Invoke(Activator.CreateInstance(till, [true]), [3, 5])!;
    }

    private static Assembly Build(params string[] sources)
    {
        var planted = Plant([.. Bugs.Select(bug => (bug.Name, bug.Edits))], sources);
        var compilation = CSharpCompilation.Create(
            Guid.NewGuid().ToString("N"),
            [.. planted.Append(PlantedCopy.Switch)
                .Append("global using System; global using System.Collections.Generic; global using System.Linq;")
                .Select(text => CSharpSyntaxTree.ParseText(text))],
            ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
                .Split(Path.PathSeparator)
                .Select(path => MetadataReference.CreateFromFile(path)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        using var program = new MemoryStream();
        var result = compilation.Emit(program);
        Assert.True(
            result.Success, string.Join('\n', result.Diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error)));
        return Assembly.Load(program.ToArray());
    }

    private static IEnumerable<string> Plant(IEnumerable<(string Name, string Edits)> bugs, params string[] sources)
    {
        var files = sources.Index().ToDictionary(source => $"{source.Index}.cs", source => source.Item, StringComparer.Ordinal);
        var planted = BugPlanter.Plant(
            [.. bugs.Select(bug => BugFileReader.Parse(bug.Name, ["area: a shop", "what: Something.", "", .. bug.Edits.Split('\n')]))],
            files);
        return files.Select(file => planted.GetValueOrDefault(file.Key, file.Value));
    }
}
