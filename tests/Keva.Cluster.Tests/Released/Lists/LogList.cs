using System.Globalization;
using Keva.Store.Commands;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>What a command in the Raft log can contain. Each line begins with the command version that its subject requires.</summary>
internal static class LogList
{
    public const string FileName = "log.txt";

    public static IEnumerable<string> Current() => Commands().Concat(Steps()).Concat(Conditions()).Concat(Comparisons());

    public static int VersionOf(string line) => int.Parse(line.Split(' ', ':')[1], CultureInfo.InvariantCulture);

    /// <summary>Today's lines that a release lacks, although its nodes announce the line's command version.</summary>
    public static IEnumerable<string> UnknownTo(IReadOnlyCollection<string> released, IEnumerable<string> today)
    {
        var latest = released.Max(VersionOf);
        return today.Except(released, StringComparer.Ordinal).Where(line => VersionOf(line) <= latest);
    }

    private static IEnumerable<string> Commands()
    {
        foreach (var kind in Enumerable.Range(1, byte.MaxValue).Select(number => (CommandKind)number).Where(kind => kind.IsKnown()))
        {
            var traits = Traits(
                ("transaction", kind.IsTransaction()), ("range transaction", kind.IsRangeTransaction()), ("brief", kind.IsKeptInBrief()));
            yield return Line(CommandVersions.Of(kind), $"command {kind:D}{traits}");
        }
    }

    private static IEnumerable<string> Steps()
    {
        foreach (var form in StepForm.All)
        {
            var traits = Traits(("only reads", form.OnlyReads), ("opt-in", form.IsOptIn));
            yield return Line(form.Version, $"step {form.Kind:D} is {form.Kind}, target {form.Target}, answer {form.Answer}{traits}");
        }
    }

    private static IEnumerable<string> Conditions() => Enum.GetValues<ConditionKind>()
        .Select(kind => Line(new Condition(kind, "key"u8.ToArray(), 0, default), $"condition {kind:D} is {kind}"));

    private static IEnumerable<string> Comparisons()
    {
        var key = "key"u8.ToArray();
        foreach (var target in Enum.GetValues<CompareTarget>())
        {
            yield return Line(Condition.Compare(key, target, CompareOperator.Equal, 0), $"compared field {target:D} is {target}");
        }

        foreach (var relation in Enum.GetValues<CompareOperator>())
        {
            yield return Line(Condition.Compare(key, CompareTarget.Version, relation, 0), $"comparison {relation:D} is {relation}");
        }
    }

    private static string Traits(params (string Name, bool Applies)[] traits) =>
        string.Concat(traits.Where(trait => trait.Applies).Select(trait => $", {trait.Name}"));

    private static string Line(Condition condition, string subject) => Line(CommandVersions.Of(condition.RequiredKind), subject);

    private static string Line(int version, string subject) =>
        string.Create(CultureInfo.InvariantCulture, $"version {version:D2}: {subject}");
}
