using System.Reflection;
using System.Text;
using Keva.Node.Backups.Schedule;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Configuration.Layers;
using Keva.Node.Dispatch;
using Keva.Node.Gossip;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.State;
using Keva.Node.Hosting.Settings;
using Keva.Node.Http.Server;
using Keva.Node.Journaling;
using Keva.Node.Journaling.Sql;
using Keva.Node.Membership;
using Keva.Node.Membership.Clustering;
using Keva.Node.Security;
using Keva.Node.Telemetry;
using Keva.Node.Telemetry.Warnings;
using Keva.Node.Transport;

namespace Keva.Tests.Node.Configuration;

/// <summary>reference.conf, the settings records and the program's descriptions of settings agree.</summary>
public sealed class ReferenceTests
{
    private static readonly Dictionary<string, Type> Sections = new(StringComparer.Ordinal)
    {
        ["cluster"] = typeof(ClusteringSettings),
        ["raft"] = typeof(RaftSettings),
        ["journal"] = typeof(JournalSettings),
        ["journal.sql"] = typeof(SqlJournalSettings),
        ["store"] = typeof(StoreSettings),
        ["http"] = typeof(HttpSettings),
        ["transport"] = typeof(TransportSettings),
        ["gossip"] = typeof(GossipSettings),
        ["security"] = typeof(SecuritySettings),
        ["membership"] = typeof(MembershipSettings),
        ["actors"] = typeof(ActorSettings),
        ["logging"] = typeof(LoggingSettings),
        ["telemetry"] = typeof(TelemetrySettings),
        ["warnings"] = typeof(WarningSettings),
        ["backup"] = typeof(BackupSettings),
    };

    [Fact]
    public void Every_property_has_a_default_and_every_default_a_property()
    {
        var properties = Sections
            .SelectMany(section => section.Value.GetProperties(BindingFlags.Public | BindingFlags.Instance), (section, property) =>
                $"{section.Key}.{KebabCase(property.Name)}")
            .Append("cluster.name")
            .Append("http.hosts")
            .Append("membership.founders")
            .Append("membership.desired-state")
            .Append("membership.leave-on-stop")
            .Append("security.allow")
            .Append("security.first-tokens")
            .Append("store.quotas");
        Assert.Equal(properties.Order(StringComparer.Ordinal), Defaults().Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_default_is_a_setting_that_the_loader_knows()
    {
        var shown = SettingsLoader.Load(new StartOptions()).Effective.Values
            .Where(value =>
                !value.Path.StartsWith("node.", StringComparison.Ordinal) && !value.Path.StartsWith("akka.", StringComparison.Ordinal))
            .ToDictionary(value => value.Path, value => value.Value, StringComparer.Ordinal);
        Assert.Equal(
            Defaults().OrderBy(value => value.Key, StringComparer.Ordinal), shown.OrderBy(value => value.Key, StringComparer.Ordinal));
    }

    [Fact]
    public void Every_default_has_a_comment_that_gives_its_meaning_and_range()
    {
        var lines = SettingLines();
        var settings = 0;
        for (var i = 0; i < lines.Length; i++)
        {
            if (!lines[i].Contains(" = ", StringComparison.Ordinal) || lines[i].TrimStart().StartsWith('#'))
            {
                continue;
            }

            settings++;
            var comment = lines.Take(i).Reverse().TakeWhile(line => line.TrimStart().StartsWith('#')).Reverse().ToList();
            Assert.True(comment.Count >= 2, $"line {i + 1} needs a comment with meaning, unit and range");
            Assert.Contains(comment, line => (string[])[
                "# Time, ",
                "# Size, ",
                "# Number, ",
                "# Fraction, ",
                "# Values: ",
                "# An address such as ",
                "# 1 to 64 characters",
                "# 16, 24 or 32 bytes",
                "# A name such as ",
                "# The format is that of the database's driver",
                "# A PEM file",
            ] is var forms
                && forms.Any(form => line.TrimStart().StartsWith(form, StringComparison.Ordinal)));
        }

        Assert.Equal(Defaults().Count, settings);
    }

    [Fact]
    public void Every_documented_range_is_enforced()
    {
        var lines = SettingLines();
        var section = "";
        var min = "";
        var max = "";
        var checkedRanges = 0;
        foreach (var line in lines.Select(line => line.Trim()))
        {
            if (line.EndsWith('{') && !line.StartsWith('#'))
            {
                section = line[..^1].Trim();
            }
            else if (line.StartsWith("# Time, ", StringComparison.Ordinal) || line.StartsWith("# Size, ", StringComparison.Ordinal)
                || line.StartsWith("# Number, ", StringComparison.Ordinal) || line.StartsWith("# Fraction, ", StringComparison.Ordinal))
            {
                var range = line[(line.IndexOf(',', StringComparison.Ordinal) + 1)..].Split(" to ");
                min = range[0].Split('(')[0].Trim();
                max = range[1].Split(';', ',')[0].Split(". ")[0].TrimEnd('.');
            }
            else if (line.Contains(" = ", StringComparison.Ordinal) && !line.StartsWith('#'))
            {
                var path = $"{section}.{line.Split(" = ")[0]}";
                if (min.Length > 0)
                {
                    foreach (var outside in (string[])[Outside(min, -1), Outside(max, 1)])
                    {
                        var problem = Assert.Single(SettingsLoader.Load(new StartOptions { Set = [$"{path}={outside}"] }).Problems);
                        Assert.Equal($"{path} must be from {min} to {max}; it is '{outside}'", problem.Message);
                    }

                    foreach (var inside in (string[])[min, max])
                    {
                        var result = SettingsLoader.Load(new StartOptions { Set = [$"{path}={inside}"] });
                        Assert.DoesNotContain(
                            result.Problems, problem => problem.Message.Contains("must be from", StringComparison.Ordinal));
                    }

                    checkedRanges++;
                }

                (min, max) = ("", "");
            }
        }

        // The 34 settings without a range: 9 switches, 4 choices, 3 names, a key, a hash, 2 addresses, 6 paths, 8 lists.
        Assert.Equal(Defaults().Count - 34, checkedRanges);
    }

    [Theory]
    [InlineData("6", "remove this setting")]
    [InlineData("15", "remove this setting")]
    [InlineData("17", "must be from")]
    public void A_command_version_at_which_no_cluster_serves_is_refused(string version, string advice) => Assert.Contains(
        advice,
        Assert.Single(SettingsLoader.Load(new StartOptions { Set = [$"cluster.command-version={version}"] }).Problems).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Every_setting_has_a_built_in_description()
    {
        Assert.All(Defaults().Keys, path => Assert.True(SettingDescriptions.Get(path).Length >= 2, path));
        Assert.Equal("The largest value. Size, 1B to 32MiB.", string.Join(' ', SettingDescriptions.Get("store.max-value-bytes")));
        Assert.Empty(SettingDescriptions.Get("store.max-values"));
    }

    [Theory]
    [InlineData("local")]
    [InlineData("lan")]
    [InlineData("wan")]
    public void Every_built_in_profile_is_valid_and_matches_its_file_in_the_repository(string profile)
    {
        var fromName = SettingsLoader.Load(new StartOptions { Hocon = [profile] });
        var fromFile = SettingsLoader.Load(new StartOptions { Hocon = [Repository.PathOf("hocon", profile + ".conf")] });
        Assert.Empty(fromName.Problems);
        Assert.Equal(
            fromFile.Effective.Values.Select(value => (value.Path, value.Value)),
            fromName.Effective.Values.Select(value => (value.Path, value.Value)));
    }

    // Skip the Akka block, which comes last. Akka defines those settings, not Keva.
    private static string[] SettingLines() =>
        [.. File.ReadLines(Repository.PathOf("hocon", "reference.conf"))
            .TakeWhile(line => !line.StartsWith("akka {", StringComparison.Ordinal))];

    private static Dictionary<string, string> Defaults()
    {
        var root = HoconReader.Read("reference.conf", File.ReadAllText(Repository.PathOf("hocon", "reference.conf")));
        return root.Fields
            .Where(section => section.Key != "akka")
            .SelectMany(section => SettingsIn(section.Key, section.Value))
            .ToDictionary(StringComparer.Ordinal);
    }

    private static IEnumerable<(string Path, string Value)> SettingsIn(string path, object value) => value is HoconObject group
        ? group.Fields.SelectMany(field => SettingsIn($"{path}.{field.Key}", field.Value))
        : [(path, value.ToString()!)];

    /// <summary>A value one step below or above a bound, in the bound's own unit or a smaller one.</summary>
    private static string Outside(string bound, int direction)
    {
        if (DurationFormat.TryParse(bound, out var duration, out var isTime) && isTime)
        {
            return DurationFormat.Render(duration + TimeSpan.FromMicroseconds(direction));
        }

        if (ByteSizeFormat.TryParse(bound, out var bytes, out var isSize) && isSize)
        {
            return ByteSizeFormat.Render(bytes + direction);
        }

        return (decimal.Parse(bound, System.Globalization.CultureInfo.InvariantCulture) + direction)
            .ToString(System.Globalization.CultureInfo.InvariantCulture);
    }

    private static string KebabCase(string name)
    {
        var text = new StringBuilder();
        foreach (var c in name)
        {
            if (char.IsUpper(c) && text.Length > 0)
            {
                text.Append('-');
            }

            text.Append(char.ToLowerInvariant(c));
        }

        return text.ToString();
    }
}
