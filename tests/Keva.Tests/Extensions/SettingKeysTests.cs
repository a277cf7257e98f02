using System.Text;
using Keva.Client;
using Keva.Extensions.Configuration;

namespace Keva.Tests.Extensions;

public sealed class SettingKeysTests
{
    private readonly List<string> warnings = [];

    [Fact]
    public void If_two_keys_differ_only_in_case_the_later_key_in_byte_order_wins()
    {
        Assert.Equal("feature=lower", Convert(new("app/"), ("app/feature", "lower"), ("app/Feature", "upper")), ignoreCase: true);
        Assert.Equal(
            "The keys 'app/feature' and 'app/Feature' are the same setting, feature. The value of 'app/feature' counts.",
            Assert.Single(warnings));
    }

    private string Convert(SettingKeys converter, params (string Key, string Value)[] keys)
    {
        var snapshot = new KevaSnapshot(1, keys.Select(key => new KevaEntry(key.Key, Encoding.UTF8.GetBytes(key.Value), 1)));
        var settings = converter.ToSettings(snapshot, warnings.Add).Select(setting => $"{setting.Key}={setting.Value ?? "(null)"}");
        return string.Join(' ', settings.Order(StringComparer.Ordinal));
    }
}
