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

    [Theory]
    [InlineData("""{"FreeFrom":50,"To":["de",{"On":true}]}""", "S:FreeFrom=50 S:To:0=de S:To:1:On=True")]
    [InlineData("\uFEFF [1, /* two */ 2,]", "S:0=1 S:1=2")]
    [InlineData("""{"A":null,"B":{},"C":[]}""", "S:A=(null) S:B=(null) S:C=")]
    [InlineData("\"quoted\"", "S=\"quoted\"")]
    public void JSON_becomes_a_section_only_on_request(string json, string settings)
    {
        Assert.Equal($"S={json}", Convert(new("app/"), ("app/S", json)));
        Assert.Equal(settings, Convert(new("app/", parsesJson: true), ("app/S", json)));
        Assert.Empty(warnings);
    }

    [Fact]
    public void A_key_overrides_the_JSON_above_it() => Assert.Equal(
        "s:a=1 s:b=2 s:c=3",
        Convert(new("app", parsesJson: true), ("app", """{"s":{"a":1,"b":1}}"""), ("app/s", """{"b":2,"c":2}"""), ("app/S/c", "3")));

    [Theory]
    [InlineData("{secret")]
    [InlineData("""["secret\uD800"]""")]
    public void Invalid_JSON_stays_text_with_a_warning_that_hides_the_value(string text)
    {
        Assert.Equal($"S={text}", Convert(new("app/", parsesJson: true), ("app/S", text)));
        Assert.DoesNotContain("secret", Assert.Single(warnings), StringComparison.Ordinal);
    }

    private string Convert(SettingKeys converter, params (string Key, string Value)[] keys)
    {
        var snapshot = new KevaSnapshot(1, keys.Select(key => new KevaEntry(key.Key, Encoding.UTF8.GetBytes(key.Value), 1)));
        var settings = converter.ToSettings(snapshot, warnings.Add).Select(setting => $"{setting.Key}={setting.Value ?? "(null)"}");
        return string.Join(' ', settings.Order(StringComparer.Ordinal));
    }
}
