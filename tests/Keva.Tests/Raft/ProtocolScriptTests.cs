using System.Text;
using Keva.Tests.Raft.Scripting;

namespace Keva.Tests.Raft;

/// <summary>
/// Protocol tests in text files: <c>&gt; command</c>, then the expected output. <c>KEVA_REWRITE=1</c> rewrites the files in the source tree
/// with the actual output. Review the diff before you keep it.
/// </summary>
public sealed class ProtocolScriptTests
{
    private static readonly string Built = Path.Combine(AppContext.BaseDirectory, "Raft", "Scripts");

    public static TheoryData<string> Scripts()
    {
        var names = new TheoryData<string>();
        foreach (var path in Directory.EnumerateFiles(Built, "*.txt").Order(StringComparer.Ordinal))
        {
            names.Add(Path.GetFileName(path));
        }

        return names;
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void A_protocol_script_produces_its_recorded_output(string name)
    {
        var isRewriting = Environment.GetEnvironmentVariable("KEVA_REWRITE") == "1";
        var path = isRewriting ? Repository.PathOf("tests", "Keva.Tests", "Raft", "Scripts", name) : Path.Combine(Built, name);
        var script = File.ReadAllText(path);
        var played = Play(name, script);
        if (isRewriting)
        {
            File.WriteAllText(path, played);
            return;
        }

        Assert.Equal(script, played);
    }

    [Fact]
    public void At_least_twelve_protocol_scripts_are_found()
    {
        Assert.True(Scripts().Count >= 12);
    }

    /// <summary>Returns the script with the actual output after each command. Comments and empty lines stay.</summary>
    private static string Play(string name, string script)
    {
        var verbs = new ScriptVerbs();
        var played = new StringBuilder();
        var inOutput = false;
        var number = 0;
        foreach (var line in script.TrimEnd('\n').Split('\n'))
        {
            number++;
            if (line.StartsWith("> ", StringComparison.Ordinal))
            {
                played.Append(line).Append('\n');
                try
                {
                    played.AppendJoin('\n', verbs.Run(line[2..])).Append('\n');
                }
                catch (Exception exception)
                {
                    throw new InvalidOperationException($"{name}, line {number}: {line}: {exception.Message}", exception);
                }

                inOutput = true;
            }
            else if (line.Length == 0 || line[0] == '#')
            {
                played.Append(line).Append('\n');
                inOutput = false;
            }
            else if (!inOutput)
            {
                throw new InvalidOperationException($"{name}, line {number}: neither a command nor its output: {line}");
            }
        }

        return played.ToString();
    }
}
