using Keva.Etcd.Transport;

namespace Keva.Tests.Node.Http;

public sealed class GrpcMessageHeaderTests
{
    [Fact]
    public void Every_printable_character_of_ASCII_but_the_percent_sign_stays()
    {
        var text = "a b" + string.Concat(Enumerable.Range('!', '~' - '!' + 1).Where(code => code != '%').Select(code => (char)code));

        Assert.Equal(text, GrpcMessageHeader.Encode(text));
    }

    [Theory]
    [InlineData("100%", "100%25")]
    [InlineData("a\r\nb\t\u007f", "a%0D%0Ab%09%7F")]
    [InlineData("ü😀", "%C3%BC%F0%9F%98%80")]
    [InlineData(" a ", "a")]
    public void All_other_bytes_are_escaped_and_outer_spaces_are_dropped(string text, string expected) =>
        Assert.Equal(expected, GrpcMessageHeader.Encode(text));
}
