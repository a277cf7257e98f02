using Keva.Client;
using Keva.Extensions.Configuration;

namespace Keva.Tests.Extensions;

public sealed class SettingKeysTests
{
    private readonly SettingKeys keys = new("app/");
    private readonly List<string> warnings = [];

    [Fact]
    public void If_two_keys_differ_only_in_case_the_later_key_in_byte_order_wins()
    {
        string[] both = ["app/feature", "app/Feature"];
        foreach (var order in new[] { both, [.. both.Reverse()] })
        {
            keys.Clear();
            warnings.Clear();
            foreach (var key in order)
            {
                keys.Add(Key(key, revision: 1));
            }

            Assert.Equal("app/feature", Assert.Single(keys.ToSettings(warnings.Add)).Value);
            Assert.Equal(
                "The keys 'app/feature' and 'app/Feature' are the same setting, feature. The value of 'app/feature' counts.",
                Assert.Single(warnings),
                ignoreCase: true);
        }
    }

    [Fact]
    public void Changes_older_than_the_listed_revision_of_a_key_are_ignored()
    {
        keys.Add(Key("app/a", revision: 7));
        keys.Apply(new KevaChange(KevaChangeKind.Set, "app/a", "older"u8.ToArray(), 5));
        keys.Apply(new KevaChange(KevaChangeKind.Deleted, "app/a", default, 6));
        Assert.Equal("app/a", keys.ToSettings(warnings.Add)["a"]);

        keys.Apply(new KevaChange(KevaChangeKind.Expired, "app/a", default, 8));
        Assert.Empty(keys.ToSettings(warnings.Add));
    }

    private static KevaKey Key(string key, long revision) => new(key, revision) { Value = System.Text.Encoding.UTF8.GetBytes(key) };
}
