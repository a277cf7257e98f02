using Keva.Node.Base.Text;

namespace Keva.Tests.Node.Base;

public sealed class Base64TextTests
{
    [Theory]
    [InlineData("QR==", "QQ==")]
    [InlineData("Qf==", "QQ==")]
    [InlineData("QUJ=", "QUI=")]
    [InlineData("QU/=", "QU8=")]
    [InlineData("QR = =\r\n", "QQ = =\r\n")]
    public void The_unused_bits_before_the_padding_are_cleared(string text, string cleared) =>
        Assert.Equal(cleared, Base64Text.ClearUnusedBits(text));

    [Theory]
    [InlineData("")]
    [InlineData("==")]
    [InlineData("QUJD")]
    [InlineData("QQ==")]
    [InlineData("Q?==")]
    [InlineData("R===")]
    public void Any_other_text_stays_as_it_is(string text) => Assert.Equal(text, Base64Text.ClearUnusedBits(text));
}
