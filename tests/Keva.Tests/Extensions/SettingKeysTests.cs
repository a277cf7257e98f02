using System.Text;
using Keva.Client;
using Keva.Extensions.Configuration;

namespace Keva.Tests.Extensions;

public sealed class SettingKeysTests
{
    private readonly List<string> warnings = [];
    private KevaSnapshot snapshot = new(0, []);

    [Fact]
    public void If_two_keys_differ_only_in_case_the_later_key_in_byte_order_wins()
    {
        Assert.Equal("feature=lower", Convert(new("app/"), ("app/feature", "lower"), ("app/Feature", "upper")), ignoreCase: true);
        Assert.Equal(
            "The keys 'app/feature' and 'app/Feature' are the same setting, feature. The value of 'app/feature' counts.",
            Assert.Single(warnings));
    }

    [Theory]
    [InlineData("""{"FreeFrom":50,"To":["de",{"On":true}]}""", "S:FreeFrom=50 S:To:0=de S:To:1:On=True")]
    [InlineData(" [1, /* two */ 2,]", "S:0=1 S:1=2")]
    [InlineData("""{"A":null,"B":{},"C":[]}""", "S:A=(null) S:B=(null) S:C=")]
    [InlineData("\"quoted\"", "S=\"quoted\"")]
    [InlineData("// Limits\r\n{\"A\":1}", "S:A=1")]
    [InlineData(" /* one */ /*/ two */ // three\n[1] // four", "S:0=1")]
    [InlineData("//server/[share]", "S=//server/[share]")]
    [InlineData("/*.{cs,txt}", "S=/*.{cs,txt}")]
    public void JSON_becomes_a_section_only_on_request(string json, string settings)
    {
        Assert.Equal($"S={json}", Convert(new("app/"), ("app/S", json)));
        Assert.Equal(settings, Convert(new("app/", parsesJson: true), ("app/S", json)));
        Assert.Empty(warnings);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void A_byte_order_mark_chooses_the_encoding_of_a_value(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        KevaEntry[] entries =
        [
            new("app/S", encoding.GetBytes("\uFEFF{\"City\":\"Köln\"}"), 1),
            new("app/T", encoding.GetBytes("\uFEFFtrue"), 1),
        ];
        snapshot = new KevaSnapshot(1, entries);

        Assert.Equal("S:City=Köln T=true", Convert(new("app/", parsesJson: true)));
        Assert.Empty(warnings);
    }

    [Fact]
    public void A_key_overrides_the_JSON_above_it() => Assert.Equal(
        "s:a=1 s:b=2 s:c=3",
        Convert(new("app", parsesJson: true), ("app", """{"s":{"a":1,"b":1}}"""), ("app/s", """{"b":2,"c":2}"""), ("app/S/c", "3")));

    [Theory]
    [InlineData("""{"F":{"Filter":1},"Fx":1}""", "false", "S:F=false S:Fx=1")]
    [InlineData("""{"F":true,"Fx":1}""", """{"Filter":2}""", "S:F:Filter=2 S:Fx=1")]
    public void A_value_and_a_section_replace_each_other_until_the_deeper_key_is_deleted(string higher, string deeper, string settings)
    {
        var converter = new SettingKeys("app/", parsesJson: true);
        var before = Convert(converter, ("app/S", higher));

        Change(converter, ("app/S/F", deeper));
        Assert.Equal(settings, Describe(converter));

        Change(converter, ("app/S/F", null));
        Assert.Equal(before, Describe(converter));
    }

    [Theory]
    [InlineData("{secret")]
    [InlineData("""["secret\uD800"]""")]
    public void Invalid_JSON_stays_text_with_a_warning_that_hides_the_value(string text)
    {
        Assert.Equal($"S={text}", Convert(new("app/", parsesJson: true), ("app/S", text)));
        Assert.DoesNotContain("secret", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"A":secret}""")]
    [InlineData("""{"A":"secret" """)]
    [InlineData(""" "A":"secret"}""")]
    [InlineData("""/* secret {"A":2}""")]
    [InlineData("""x{"A":"secret"}""")]
    [InlineData(" ")]
    public void Invalid_JSON_keeps_the_last_valid_section_however_often_it_is_written(string broken)
    {
        var converter = new SettingKeys("app/", parsesJson: true);
        Change(converter, ("app/S", """{"A":1}"""));
        for (var i = 0; i < 20; i++)
        {
            Assert.False(Change(converter, ("app/S", broken)));
            Assert.False(Change(converter, ("app/S", null), ("app/S", broken)));
            Assert.False(converter.Update(snapshot, changes: null, warnings.Add));
        }

        Assert.True(Change(converter, ("app/T", "2")));
        Assert.Equal("S:A=1 T=2", Describe(converter));
        Assert.Equal(["app/S"], converter.KeysWithInvalidJson);
        Assert.DoesNotContain("secret", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"B":2}""", "S:B=2")]
    [InlineData("off", "S=off")]
    [InlineData(null, "")]
    public void Valid_JSON_or_plain_text_or_a_deletion_replaces_a_kept_section(string? value, string settings)
    {
        var converter = new SettingKeys("app/", parsesJson: true);
        Change(converter, ("app/S", """{"A":1}"""));
        Change(converter, ("app/S", "{"));

        Change(converter, ("app/S", value));

        Assert.Equal(settings, Describe(converter));
        Assert.Empty(converter.KeysWithInvalidJson);
        Change(converter, ("app/S", "{"));
        Assert.Equal(2, warnings.Count);
    }

    [Fact]
    public void Following_changes_gives_the_same_settings_as_reading_all_keys()
    {
        string[] keys = ["app", "app/a", "app/A", "app//a", "app/a/", "app/a/b", "app/a:b", "app/a/B/c", "app/b", "app/b/0"];
        string?[] values = [null, null, "1", "2", "{}", "[1,2]", """{"b":3}""", """{"a":{"b":{"c":4}},"B":null}""", """{"a:b":5}"""];
        var random = new Random(1);
        var follower = new SettingKeys("app", parsesJson: true);
        var lister = new SettingKeys("app", parsesJson: true);
        for (var step = 0; step < 2000; step++)
        {
            var before = Describe(follower);
            var hasChanged = Change(follower, [.. random.GetItems(keys, random.Next(1, 4)).Zip(random.GetItems(values, 3))]);
            lister.Update(snapshot, changes: null, warnings.Add);
            var fresh = new SettingKeys("app", parsesJson: true);
            fresh.Update(snapshot, changes: null, warnings.Add);

            Assert.Equal(Describe(fresh), Describe(follower));
            Assert.Equal(Describe(fresh), Describe(lister));
            Assert.Equal(!before.Equals(Describe(follower), StringComparison.OrdinalIgnoreCase), hasChanged);
        }
    }

    [Fact]
    public void The_work_for_a_change_does_not_grow_with_the_number_of_settings()
    {
        Assert.InRange(AllocatedForChange(10_000), 0, 1.2 * AllocatedForChange(1000));

        long AllocatedForChange(int count)
        {
            var converter = new SettingKeys("app/", parsesJson: true);
            Change(converter, [.. Enumerable.Range(0, count).Select(number => ($"app/S/{number}", (string?)"""{"A":1}"""))]);
            var changes = Write(("app/S/5", """{"A":2}"""));
            var before = GC.GetAllocatedBytesForCurrentThread();
            converter.Update(snapshot, changes, warnings.Add);
            Assert.Equal(["A"], converter.Settings.ChildrenOf("s:5"));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static string Describe(SettingKeys converter)
    {
        var all = Below(section: null).DistinctBy(line => line, StringComparer.OrdinalIgnoreCase);
        return string.Join(' ', all.Order(StringComparer.OrdinalIgnoreCase));

        IEnumerable<string> Below(string? section)
        {
            foreach (var child in converter.Settings.ChildrenOf(section).Order(StringComparer.Ordinal))
            {
                var name = section is null ? child : $"{section}:{child}";
                var lines = Below(name).ToList();
                if (converter.Settings.Fork().TryGetValue(name, out var value))
                {
                    lines.Add($"{name}={value ?? "(null)"}");
                }

                // A section must vanish with its last setting.
                Assert.NotEmpty(lines);
                foreach (var line in lines)
                {
                    yield return line;
                }
            }
        }
    }

    private string Convert(SettingKeys converter, params (string Key, string? Value)[] keys)
    {
        Write(keys);
        converter.Update(snapshot, changes: null, warnings.Add);
        return Describe(converter);
    }

    private bool Change(SettingKeys converter, params (string Key, string? Value)[] keys)
    {
        var changes = Write(keys);
        return converter.Update(snapshot, changes, warnings.Add);
    }

    /// <summary>Writes one revision. A null value deletes its key.</summary>
    private List<KevaChange> Write(params (string Key, string? Value)[] keys)
    {
        var revision = snapshot.Revision + 1;
        var entries = snapshot.Entries.ToDictionary(entry => entry.Key, StringComparer.Ordinal);
        List<KevaChange> changes = [];
        foreach (var (key, value) in keys)
        {
            var bytes = Encoding.UTF8.GetBytes(value ?? "");
            changes.Add(new KevaChange(value is null ? KevaChangeKind.Deleted : KevaChangeKind.Set, key, bytes, revision));
            entries.Remove(key);
            if (value is not null)
            {
                entries.Add(key, new KevaEntry(key, bytes, revision));
            }
        }

        snapshot = new KevaSnapshot(revision, entries.Values);
        return changes;
    }
}
