using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Keva.Journal.Directories;
using Keva.Node.Configuration;

namespace Keva.Node.Hosting.Settings;

/// <summary>Finds the settings that the native program cannot follow, because it can load no code.</summary>
internal static partial class NativeProgramRules
{
    public const string NoSqlJournal = $"the native program cannot load the SQL journal; {Advice}";

    private const string Advice = "use the ordinary build, which runs on .NET";

    public static IEnumerable<ConfigurationProblem> Check(NodeSettings settings, Func<string, ConfigurationOrigin> originOf)
    {
        if (settings.Journal.Plugin == JournalKind.Sql)
        {
            yield return new ConfigurationProblem(originOf("journal.plugin"), NoSqlJournal);
        }

        var lines = settings.Akka.Hocon.Split('\n');
        foreach (var (path, origin) in settings.Akka.Given.Where(setting => !IgnoredAkkaSettings.IsReplaced(setting.Path)))
        {
            var missing = lines.Where(line => line.StartsWith($"{path} = ", StringComparison.Ordinal))
                .SelectMany(line => ClassWithAssembly().Matches(line))
                .Select(match => match.Groups["name"].Value)
                .FirstOrDefault(name => !Contains(name));
            if (missing is not null)
            {
                yield return new ConfigurationProblem(origin, $"the native program does not contain the class '{missing}'; {Advice}");
            }
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2057", Justification = "The question is whether the compiler has kept the type.")]
    private static bool Contains(string type) => Type.GetType(type, throwOnError: false) is not null;

    // The form in which Akka's settings name a class: "Namespace.Class, Assembly".
    [GeneratedRegex(
        @"""(?<name>[A-Z]\w*(\.[A-Z][\w+]*)+, *[A-Z][\w.]*)""", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex ClassWithAssembly();
}
