using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Toml;

namespace Keva.Tests.Node.Configuration.Toml;

/// <summary>What Keva adds to Tomlyn. The rows with errors also fail if a new version of Tomlyn rewords its messages.</summary>
public sealed class TomlDocumentTests
{
    /// <summary>Documents, each with its values.</summary>
    internal static readonly (string Document, string Expected)[] Valid =
    [
        ("", "{}"),
        ("a = 'x'\n'b c' = true\nd = [1_000, 2.0, -inf, {e.f = 1e3}]", "{a=x,b c=true,d=[1000,2.0,-inf,{e={f=1000.0}}]}"),
        ("[a.b]\n[a]\nc.d = 1\n[a.c.e]", "{a={b={},c={d=1,e={}}}}"),
        ("[[a]]\n[a.b]\nc = 1\n[[a]]\n[a.b]\nc = 2", "{a=[{b={c=1}},{b={c=2}}]}"),
        ("a = {\n  b = 1,\n}", "{a={b=1}}"),
        ("# caf\ufffd\na = '\ufffd'", "{a=\ufffd}"),
        ("""a = ["C:\\etc", 'C:\xdata', "\u001b\t\"\U0001F600"]""", "{a=[C:\\etc,C:\\xdata,\u001b\t\"\U0001F600]}"),
        ("a = '''\r\nx\r\ny'''\r\nb = \"\"\"x\\r\\n\r\n\"\"\"", "{a=x\ny,b=x\r\n\n}"),
        ("a = \"\"\"x\\ \ny\"\"\"", "{a=xy}"),
        ("a = [0x7fff_ffff_ffff_ffff, 0x00000000000000000001, 0o17, 0b11]", "{a=[9223372036854775807,1,15,3]}"),
        ("a = [1979-05-27 07:32:00.50+00:00, 1979-05-27t07:32z]", "{a=[1979-05-27T07:32:00.5Z,1979-05-27T07:32:00Z]}"),
        ("a = [1990-12-31T23:59:60-23:00, 2000-02-29T00:00:00]", "{a=[1990-12-31T23:59:60-23:00,2000-02-29T00:00:00]}"),
        ("a = [0000-02-29, 07:32:00.1234567899]", "{a=[0000-02-29,07:32:00.123456789]}"),
    ];

    /// <summary>Documents, each with the line of its mistake, and the beginning of the message.</summary>
    internal static readonly (string Document, string Expected)[] Invalid =
    [
        ("a = 1\rb = 2", "1: a carriage return must be followed by a line feed"),
        ("a =\u00a01", "1: the invisible character U+00A0 does not belong here"),
        ("a = 1 # \u0001", "1: a string or a comment contains a control character"),
        ("a = 1\nb = 'secret\nc = 2", "2: a string is not closed"),
        ("a = '''\nsecret\n", "2: a string is not closed"),
        ("""a = "C:\etc\\secret" """, "1: this string contains an unknown escape"),
        ("""a = "C:\xdata" """, "1: this string contains an unknown escape"),
        ("""a = "C:\secret" """, "1: this string contains an unknown escape"),
        ("""a = "C:\Users" """, "1: this string contains an unknown escape"),
        ("""a = "\ud800" """, "1: this string contains an unknown escape"),
        (""" "\e" = 1""", "1: this string contains an unknown escape"),
        ("a = \"x\\\ny\"", "1: this string contains an unknown escape"),
        ("a = \"\"\"x\\ y\"\"\"", "1: this string contains an unknown escape"),
        ("a = \"secret\\", "1: a string is not closed"),
        ("a = 1\nsecret\n", "2: = must follow the key"),
        ("a = 1\n`secret`", "2: a key must stand here"),
        ("a = 1\n[", "2: a key must stand here"),
        ("a = 1\n[b", "2: a header must look like"),
        ("[[a] secret", "1: a header must look like"),
        ("a =\nb = 1", "1: a value is missing"),
        ("a = secret==", "1: this is not a TOML value; text must stand in quotes"),
        ("a = True", "1: true and false must be written in lower case"),
        ("a = 'x' 'secret'", "1: only a comment may follow"),
        ("a = [\n1 'secret']", "2: , or ] must follow"),
        ("a = {b = 1 secret}", "1: an inline table must look like"),
        ("a = 5secret", "1: this is not a valid number"),
        ("a = 10.0.0.1", "1: this is not a valid number"),
        ("a = 01", "1: this is not a valid number"),
        ("a = 9223372036854775808", "1: this number does not fit"),
        ("a = 0x8000000000000000", "1: this number does not fit"),
        ("a = 0x10000000000000001", "1: this number does not fit"),
        ("a = 0o2000000000000000000001", "1: this number does not fit"),
        ("a = 1900-02-29", "1: this is not a valid date or time"),
        ("a = 24:00:00", "1: this is not a valid date or time"),
        ("a = 'secret'\n\"a\" = 'secret'", "2: the key 'a' cannot be defined here: in line 1 it is already defined as a string"),
        ("a = {b = 1, b = 2}", "1: the key 'b' cannot be defined here"),
        ("[a]\n[a]", "2: the table 'a' cannot be defined here"),
        ("a.b = 1\n[a]", "2: the table 'a' cannot be defined here"),
        ("a = []\n[[a]]", "2: the array of tables 'a' cannot be defined here"),
        ("a = {}\n[a.b]", "2: nothing can be added to 'a' here: in line 1 it is defined as an inline table"),
        ("a = 1\na.b = 2", "2: nothing can be added to 'a' here"),
        ("[a.b]\n[a]\nb.c = 1", "3: nothing can be added to 'b' here"),
    ];

    [Fact]
    public void A_valid_document_has_its_values() => Assert.All(Valid, row => Assert.Equal(row.Expected, Render(Parse(row.Document))));

    [Fact]
    public void An_error_names_the_file_and_the_line_and_quotes_no_value() => Assert.All(Invalid, row =>
    {
        var message = Refuse(row.Document).Message;
        Assert.StartsWith("x.toml:" + row.Expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    });

    [Fact]
    public void Invalid_UTF8_is_refused_with_its_line() => Assert.Equal(
        "x.toml:2: byte 0xC3 is not UTF-8 here; save the file as UTF-8",
        Assert.Throws<ConfigurationSyntaxException>(() => TomlDocument.Parse("x.toml", [0x23, 0x0A, 0x23, 0xC3])).Message);

    [Fact]
    public void Every_key_and_value_has_its_source_position()
    {
        var root = Parse("a = 1\n[t]\n  'k é' = [ 'x',\n    {b = true} ]\n[[n]]\n");
        var member = Assert.Single(Assert.IsType<TomlTable>(root.Members[1].Value).Members);
        SourcePosition[] positions =
        [
            root.Members[0].KeyPosition, root.Members[0].Value.Position, root.Members[1].Value.Position, member.KeyPosition,
            Assert.IsType<TomlArray>(member.Value).Items[1].Position, Assert.IsType<TomlArray>(root.Members[2].Value).Items[0].Position,
        ];

        Assert.Equal([(1, 1), (1, 5), (2, 1), (3, 3), (4, 5), (5, 1)], positions.Select(position => (position.Line, position.Column)));
    }

    [Theory]
    [InlineData("k=", "[", "1", "]")]
    [InlineData("k=", "{a=", "1", "}")]
    [InlineData("k=", "[{a=", "1", "}]")]
    [InlineData("", "k.", "k=1", "")]
    [InlineData("[", "k.", "k]", "")]
    [InlineData("[[", "k.", "k]]", "")]
    public void Nesting_is_bounded(string start, string opening, string middle, string closing)
    {
        string Nest(int levels) => $"first=1\n{start}{Repeat(opening, levels)}{middle}{Repeat(closing, levels)}\nlast=1";

        Parse(Nest(40));
        foreach (var tooMany in (int[])[TomlDocument.MaxDepth + 1, 100_000])
        {
            Assert.Equal("x.toml:2: tables and arrays are nested more than 128 levels deep here", Refuse(Nest(tooMany)).Message);
        }
    }

    [Fact]
    public void Many_mistakes_take_no_more_than_linear_memory()
    {
        var document = $"a=[{Repeat("1,", 4000)}]\n{Repeat("a=1\n", 4000)}";
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal(2, Refuse(document).Position.Line);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1000L * document.Length);
    }

    [Fact]
    public void An_error_message_stays_on_one_line_even_if_the_key_contains_newlines()
    {
        var key = "\"a\\nb\\u001b" + new string('x', 10_000) + '"';
        var refusal = Refuse($"{key}=1\n{key}=2");
        Assert.DoesNotContain(refusal.Message, char.IsControl);
        Assert.InRange(refusal.Message.Length, 1, 600);
    }

    private static TomlTable Parse(string document) => TomlDocument.Parse("x.toml", Encoding.UTF8.GetBytes(document));

    private static ConfigurationSyntaxException Refuse(string text) => Assert.Throws<ConfigurationSyntaxException>(() => Parse(text));

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    private static string? Render(TomlValue value) => value switch
    {
        TomlTable table => "{" + string.Join(',', table.Members.Select(member => $"{member.Key}={Render(member.Value)}")) + "}",
        TomlArray array => $"[{string.Join(',', array.Items.Select(Render))}]",
        _ => value.ToString(),
    };
}
