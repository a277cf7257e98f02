using Keva.Client;
using Keva.Client.Requests;

namespace Keva.Tests.Client;

public sealed class ClientSettingsTests
{
    [Theory]
    [InlineData("http://a:3800", "http://a:3800/")]
    [InlineData(" http://a:3800/ ,https://b:3801;HTTP://A:3800\r\n", "http://a:3800/ https://b:3801/")]
    [InlineData("http://[::1]:3800", "http://[::1]:3800/")]
    [InlineData("https://gateway/keva/", "https://gateway/keva")]
    public void An_address_list_tolerates_mixed_separators_and_duplicates(string text, string urls) =>
        Assert.Equal(urls, string.Join(' ', ClientSettings.Resolve(new KevaClientOptions { Addresses = text }).Nodes.AsEnumerable()));

    [Theory]
    [InlineData("", "There is no address")]
    [InlineData(" , ", "There is no address")]
    [InlineData("a:3800", "'a:3800' is not the address of a node")]
    [InlineData("127.0.0.1:3800", "is not the address of a node")]
    [InlineData("http://a:3800;Token=secret", "cannot contain 'Token='")]
    [InlineData("ftp://a", "is not the address of a node")]
    [InlineData("http://a:3800/?v1", "at a:3800 may only have a scheme")]
    [InlineData("http://user:secret@a:3800", "at a:3800 may only have a scheme")]
    public void An_invalid_address_is_refused_without_revealing_credentials(string text, string sentence)
    {
        var message = Assert.Throws<ArgumentException>(() => new KevaClient(text)).Message;

        Assert.Contains(sentence, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_named_client_takes_neither_token_nor_addresses_from_the_environment()
    {
        static string? Variable(string name) => name switch { "KEVA_TOKEN" => "main", "KEVA_ADDRESS" => "http://main:3800", _ => null };

        var unnamed = ClientSettings.Resolve(new KevaClientOptions { Token = "" }, Variable);
        var named = ClientSettings.Resolve(new KevaClientOptions { Name = "orders", Addresses = "http://orders:3800" }, Variable);

        Assert.Equal(("main", "main", null), (unnamed.Nodes[0].Host, unnamed.Token, named.Token));
        Assert.Throws<ArgumentException>(() => ClientSettings.Resolve(new KevaClientOptions { Name = "orders" }, Variable));
    }

    [Fact]
    public void A_token_is_trimmed_of_its_line_break_and_never_appears_in_errors()
    {
        Assert.Equal("keva_1", ClientSettings.Resolve(new KevaClientOptions { Token = "keva_1\r\n" }).Token);
        Assert.DoesNotContain(
            "se cret",
            Assert.Throws<ArgumentException>(() => ClientSettings.Resolve(new KevaClientOptions { Token = "se cret" })).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_or_missing_CA_file_is_refused_with_its_path()
    {
        var file = Path.GetTempFileName();
        try
        {
            Assert.Contains(
                file,
                Assert.Throws<ArgumentException>(() => ClientSettings.Resolve(new KevaClientOptions { AuthorityFile = file })).Message,
                StringComparison.Ordinal);
            Assert.Contains(
                file,
                Assert.Throws<ArgumentException>(
                    () => ClientSettings.Resolve(new KevaClientOptions { AuthorityFile = file + "x" })).Message,
                StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
