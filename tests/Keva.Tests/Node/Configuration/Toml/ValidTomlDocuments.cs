namespace Keva.Tests.Node.Configuration.Toml;

/// <summary>Documents that TOML 1.0 allows, in the order of the specification.</summary>
internal static class ValidTomlDocuments
{
    public static readonly TomlCase[] All =
    [
        new("Spec", "an empty document is an empty table", "", "{}"),
        new("Spec", "white space and newlines alone are an empty table", " \t\n\r\n \n", "{}"),
        new("Spec", "keys are case-sensitive", "a=1\nA=2", """{"a":1,"A":2}"""),
        new("Spec", "CRLF ends a line", "a=1\r\nb=2\r\n", """{"a":1,"b":2}"""),
        new("Spec", "the last line needs no newline", "a=1", """{"a":1}"""),
        new("Spec", "a byte order mark at the beginning is skipped", "\uFEFFa=1", """{"a":1}"""),
        new("Spec", "tabs and spaces may stand before a key", " \t a=1", """{"a":1}"""),

        new("Comment", "a comment has a line, or the rest of one", "# one\na=1 # two\n#", """{"a":1}"""),
        new("Comment", "a hash in a string begins no comment", "a='#1' # x", """{"a":"#1"}"""),
        new("Comment", "a comment may hold tabs and any Unicode", "#\t\u00e4\u4e16 \ud83d\ude00\ud7ff\ue000\na=1", """{"a":1}"""),
        new("Comment", "a comment may hold the replacement character", "# caf\ufffd\na=1", """{"a":1}"""),
        new("Comment", "a comment may end with CRLF", "#x\r\na=1", """{"a":1}"""),
        new("Comment", "a comment needs no space", "[t]#x\na=1#y", """{"t":{"a":1}}"""),

        new("Key/Value Pair", "white space around key and value is ignored", "  a\t =  1 \t", """{"a":1}"""),
        new("Key/Value Pair", "no white space is needed", "a=1\nb='x'", """{"a":1,"b":"x"}"""),

        new("Keys", "bare keys are letters, digits, underscores and dashes", "aZ9_-=1", """{"aZ9_-":1}"""),
        new("Keys", "a bare key may be digits only", "1234=1", """{"1234":1}"""),
        new(
            "Keys",
            "a bare key may look like a date, a boolean, a float",
            "2001-02-03=1\ntrue=2\ninf=3\n-=4\n1e5=5",
            """{"2001-02-03":1,"true":2,"inf":3,"-":4,"1e5":5}"""),
        new(
            "Keys",
            "quoted keys take any character",
            "\"127.0.0.1\"=1\n'a b'=2\n\"\u028e\"=3\n'\"'=4",
            """{"127.0.0.1":1,"a b":2,"ʎ":3,"\"":4}"""),
        new(
            "Keys",
            "basic quoted keys have escapes, literal ones have none",
            "\"a\\tb\\u00e9\"=1\n'a\\tb'=2",
            """{"a\u0009bé":1,"a\\tb":2}"""),
        new("Keys", "a quoted key may be empty", "\"\"=1", """{"":1}"""),
        new("Keys", "a literal quoted key may be empty", "''=1", """{"":1}"""),
        new("Keys", "dotted keys make tables", "a.b.c=1\na.d=2", """{"a":{"b":{"c":1},"d":2}}"""),
        new("Keys", "parts of a dotted key may be quoted", "site.\"google.com\".'x y'=true", """{"site":{"google.com":{"x y":true}}}"""),
        new("Keys", "white space around dots is ignored", "a . b\t.\tc = 1", """{"a":{"b":{"c":1}}}"""),
        new("Keys", "a dotted key of empty parts", "''.\"\"=1", """{"":{"":1}}"""),
        new("Keys", "a number with a point is a dotted key", "3.14='pi'", """{"3":{"14":"pi"}}"""),
        new("Keys", "dotted keys may come out of order", "a.x=1\nb.x=2\na.y=3", """{"a":{"x":1,"y":3},"b":{"x":2}}"""),

        new("String", "a basic string", "a=\"text with ' and \\\"quotes\\\"\"", """{"a":"text with ' and \"quotes\""}"""),
        new("String", "an empty string of each kind", "a=\"\"\nb=''\nc=\"\"\"\"\"\"\nd=''''''", """{"a":"","b":"","c":"","d":""}"""),
        new("String", "the compact escapes", """a="\b\t\n\f\r\"\\" """, """{"a":"\u0008\u0009\n\u000C\u000D\"\\"}"""),
        new("String", "Unicode escapes of both lengths", """a="\u00e9\U0001F600\u0000" """, "{\"a\":\"\u00e9\ud83d\ude00\\u0000\"}"),
        new("String", "the edges of the surrogate range", """a="\uD7FF\uE000\U0010FFFF" """, "{\"a\":\"\ud7ff\ue000\udbff\udfff\"}"),
        new("String", "tabs and characters past ASCII stand for themselves", "a=\"\tx\u00e4\"", "{\"a\":\"\\u0009x\u00e4\"}"),
        new("String", "the second control range is allowed", "a=\"\u0080\"", """{"a":"\u0080"}"""),
        new("String", "a multi-line basic string keeps its newlines", "a=\"\"\"x\ny\n\"\"\"", """{"a":"x\ny\n"}"""),
        new(
            "String",
            "the first newline of a multi-line string is trimmed",
            "a=\"\"\"\n\nx\"\"\"\nb='''\n\nx'''",
            """{"a":"\nx","b":"\nx"}"""),
        new(
            "String",
            "CRLF in a multi-line string is a newline, also the first",
            "a=\"\"\"\r\nx\r\ny\"\"\"\r\nb='''\r\nx\r\ny'''",
            """{"a":"x\ny","b":"x\ny"}"""),
        new("String", "a line ending backslash swallows white space and newlines", "a=\"\"\"x \\\n\n \t  y\"\"\"", """{"a":"x y"}"""),
        new("String", "white space may follow a line ending backslash", "a=\"\"\"x\\ \t \n  y\"\"\"", """{"a":"xy"}"""),
        new("String", "a line ending backslash works with CRLF", "a=\"\"\"x\\\r\n \r\n y\"\"\"", """{"a":"xy"}"""),
        new("String", "a line ending backslash may come first and last", "a=\"\"\"\\\n  x\\\n  \"\"\"", """{"a":"x"}"""),
        new("String", "an escaped backslash ends no line", "a=\"\"\"x\\\\\ny\"\"\"", """{"a":"x\\\ny"}"""),
        new("String", "one or two quotes inside a multi-line string", "a=\"\"\"x\"y\"\"z\"\"\"", """{"a":"x\"y\"\"z"}"""),
        new(
            "String",
            "one or two quotes just inside the delimiters",
            "a=\"\"\"\"x\"\"\"\"\nb=\"\"\"\"\"y\"\"\"\"\"",
            """{"a":"\"x\"","b":"\"\"y\"\""}"""),
        new("String", "a multi-line string of two quotes", "a=\"\"\"\"\"\"\"\"", """{"a":"\"\""}"""),
        new("String", "three quotes with one escaped", "a=\"\"\"x\"\"\\\"y\"\"\"", """{"a":"x\"\"\"y"}"""),
        new("String", "escapes work in a multi-line string", "a=\"\"\"\\u0041\\n\\\"\"\"\"", """{"a":"A\n\""}"""),
        new("String", "a literal string has no escapes", """a='C:\Users\x "q"'""", """{"a":"C:\\Users\\x \"q\""}"""),
        new("String", "a multi-line literal string keeps all but the first newline", "a='''\nx\\\n  y\n'''", """{"a":"x\\\n  y\n"}"""),
        new(
            "String",
            "one or two apostrophes in a multi-line literal string",
            "a='''x'y''z'''\nb=''''x''''\nc='''''x'''''",
            """{"a":"x'y''z","b":"'x'","c":"''x''"}"""),
        new(
            "String",
            "fifteen quotes in a multi-line literal string",
            "a='''\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"'''",
            """{"a":"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\""}"""),
        new("String", "a hash in a multi-line string is text", "a='''\n#x\n'''#y", """{"a":"#x\n"}"""),

        new("Integer", "signs are allowed", "a=+99\nb=42\nc=-17", """{"a":99,"b":42,"c":-17}"""),
        new("Integer", "zero has three forms", "a=0\nb=+0\nc=-0", """{"a":0,"b":0,"c":0}"""),
        new("Integer", "underscores between digits", "a=1_000\nb=1_2_3_4_5\nc=-1_0", """{"a":1000,"b":12345,"c":-10}"""),
        new(
            "Integer",
            "hexadecimal in both cases, with underscores and leading zeros",
            "a=0xDEADBEEF\nb=0xdead_beef\nc=0x00_1",
            """{"a":3735928559,"b":3735928559,"c":1}"""),
        new("Integer", "octal", "a=0o755\nb=0o0_7", """{"a":493,"b":7}"""),
        new("Integer", "binary", "a=0b1101_0110\nb=0b0", """{"a":214,"b":0}"""),
        new("Integer", "hexadecimal digits that look like an exponent", "a=0x1e5\nb=0xe", """{"a":485,"b":14}"""),
        new(
            "Integer",
            "the whole range of 64 bits",
            "a=9223372036854775807\nb=-9223372036854775808",
            """{"a":9223372036854775807,"b":-9223372036854775808}"""),
        new(
            "Integer",
            "the largest number in each base",
            "a=0x7fffffffffffffff\nb=0o777777777777777777777\nc=0b111111111111111111111111111111111111111111111111111111111111111",
            """{"a":9223372036854775807,"b":9223372036854775807,"c":9223372036854775807}"""),

        new("Float", "a fraction", "a=+1.0\nb=3.1415\nc=-0.01", """{"a":~1.0,"b":~3.1415,"c":~-0.01}"""),
        new("Float", "an exponent", "a=5e+22\nb=1e06\nc=-2E-2\nd=0e0", """{"a":~5E+22,"b":~1000000.0,"c":~-0.02,"d":~0.0}"""),
        new("Float", "a fraction and an exponent", "a=6.626e-34\nb=1.5e1", """{"a":~6.626E-34,"b":~15.0}"""),
        new(
            "Float",
            "underscores between digits of every part",
            "a=224_617.445_991_228\nb=1_0e1_0",
            """{"a":~224617.445991228,"b":~100000000000.0}"""),
        new("Float", "zeros have signs", "a=-0.0\nb=+0.0", """{"a":~-0.0,"b":~0.0}"""),
        new(
            "Float",
            "infinity and not-a-number with and without sign",
            "a=inf\nb=+inf\nc=-inf\nd=nan\ne=+nan\nf=-nan",
            """{"a":~inf,"b":~inf,"c":~-inf,"d":~nan,"e":~nan,"f":~nan}"""),
        new(
            "Float",
            "the smallest and the largest",
            "a=5e-324\nb=1.7976931348623157e308",
            """{"a":~5E-324,"b":~1.7976931348623157E+308}"""),

        new("Boolean", "true and false", "a=true\nb=false", """{"a":true,"b":false}"""),

        new(
            "Offset Date-Time",
            "with Z and with an offset",
            "a=1979-05-27T07:32:00Z\nb=1979-05-27T00:32:00-07:00\nc=1979-05-27T00:32:00+23:59",
            """{"a":@1979-05-27T07:32:00Z,"b":@1979-05-27T00:32:00-07:00,"c":@1979-05-27T00:32:00+23:59}"""),
        new(
            "Offset Date-Time",
            "a space may stand for T, and letters may be small",
            "a=1979-05-27 07:32:00Z\nb=1979-05-27t07:32:00z",
            """{"a":@1979-05-27T07:32:00Z,"b":@1979-05-27T07:32:00Z}"""),
        new(
            "Offset Date-Time",
            "fractions of a second",
            "a=1979-05-27T00:32:00.999999-07:00\nb=1979-05-27T00:32:00.5Z",
            """{"a":@1979-05-27T00:32:00.999999-07:00,"b":@1979-05-27T00:32:00.5Z}"""),
        new(
            "Offset Date-Time",
            "more digits than nanoseconds are cut off, not rounded",
            "a=1979-05-27T00:32:00.1234567899Z",
            """{"a":@1979-05-27T00:32:00.123456789Z}"""),
        new(
            "Offset Date-Time",
            "the edges of the calendar",
            "a=0000-01-01T00:00:00Z\nb=9999-12-31T23:59:59Z",
            """{"a":@0000-01-01T00:00:00Z,"b":@9999-12-31T23:59:59Z}"""),
        new("Offset Date-Time", "a leap second", "a=1990-12-31T23:59:60Z", """{"a":@1990-12-31T23:59:60Z}"""),
        new(
            "Offset Date-Time",
            "leap days",
            "a=2000-02-29T00:00:00Z\nb=2024-02-29T00:00:00Z",
            """{"a":@2000-02-29T00:00:00Z,"b":@2024-02-29T00:00:00Z}"""),
        new("Offset Date-Time", "a comment may follow", "a=1979-05-27 07:32:00Z # x", """{"a":@1979-05-27T07:32:00Z}"""),
        new(
            "Local Date-Time",
            "without an offset",
            "a=1979-05-27T07:32:00\nb=1979-05-27 00:32:00.999999",
            """{"a":@1979-05-27T07:32:00,"b":@1979-05-27T00:32:00.999999}"""),
        new(
            "Local Date",
            "without a time",
            "a=1979-05-27\nb=[1979-05-27 , 1979-05-28]",
            """{"a":@1979-05-27,"b":[@1979-05-27,@1979-05-28]}"""),
        new("Local Date", "a space may follow", "a=1979-05-27 # x\nb=1979-05-27 ", """{"a":@1979-05-27,"b":@1979-05-27}"""),
        new("Local Time", "without a date", "a=07:32:00\nb=00:32:00.999", """{"a":@07:32:00,"b":@00:32:00.999}"""),

        new(
            "Array",
            "empty, of one type, of several types",
            "a=[]\nb=[1,2]\nc=[1,'x',2.5,true,[]]",
            """{"a":[],"b":[1,2],"c":[1,"x",~2.5,true,[]]}"""),
        new("Array", "nested", "a=[[1,2],['x',[[]]]]", """{"a":[[1,2],["x",[[]]]]}"""),
        new("Array", "all kinds of strings", "a=[\"x\",'x',\"\"\"x\"\"\",'''x''']", """{"a":["x","x","x","x"]}"""),
        new("Array", "a comma may follow the last value", "a=[1,]\nb=[1 , ]", """{"a":[1],"b":[1]}"""),
        new(
            "Array",
            "newlines and comments may stand before values, commas and the bracket",
            "a=[ # x\n\n 1 # y\n , # z\n\n 2\n,\n#\n]",
            """{"a":[1,2]}"""),
        new("Array", "CRLF inside an array", "a=[\r\n1,\r\n2\r\n]", """{"a":[1,2]}"""),
        new("Array", "inline tables in an array", "a=[{b=1},{b=2}]", """{"a":[{"b":1},{"b":2}]}"""),

        new("Table", "keys below a header belong to it", "[a]\nx=1\n[b]\nx=2", """{"a":{"x":1},"b":{"x":2}}"""),
        new("Table", "a header's name follows the rules of keys", "[a.\"b.c\".'d e']\nx=1", """{"a":{"b.c":{"d e":{"x":1}}}}"""),
        new("Table", "white space inside and around a header is ignored", " [ a . b ] \nx=1", """{"a":{"b":{"x":1}}}"""),
        new("Table", "super-tables need not be there", "[x.y.z]", """{"x":{"y":{"z":{}}}}"""),
        new(
            "Table",
            "a super-table may be defined afterwards",
            "[x.y.z]\na=1\n[x]\nb=2\n[x.y]\nc=3",
            """{"x":{"y":{"z":{"a":1},"c":3},"b":2}}"""),
        new("Table", "a table may be empty", "[a]\n[b]", """{"a":{},"b":{}}"""),
        new("Table", "tables may come out of order", "[a.x]\n[b]\n[a.y]", """{"a":{"x":{},"y":{}},"b":{}}"""),
        new("Table", "the root's keys come first", "a=1\n[t]\nb=2", """{"a":1,"t":{"b":2}}"""),
        new("Table", "a header of an empty name", "['']\na=1", """{"":{"a":1}}"""),
        new("Table", "dotted keys in a table", "[t]\na.b=1\na.c=2", """{"t":{"a":{"b":1,"c":2}}}"""),
        new(
            "Table",
            "a header may add sub-tables to tables of dotted keys",
            "[f]\na.c=1\na.t.s=true\n[f.a.x]\ny=1",
            """{"f":{"a":{"c":1,"t":{"s":true},"x":{"y":1}}}}"""),
        new(
            "Table",
            "a dotted key may define a table that so far was only named",
            "[a.b.c]\nx=1\n[a]\nb.d=2",
            """{"a":{"b":{"c":{"x":1},"d":2}}}"""),
        new("Table", "a header may be named like a bare number", "[1.2]\na=1", """{"1":{"2":{"a":1}}}"""),

        new("Inline Table", "empty and filled", "a={}\nb={ }\nc={x=1,y='z'}", """{"a":{},"b":{},"c":{"x":1,"y":"z"}}"""),
        new("Inline Table", "dotted keys in it", "a={b.c=1,b.d=2}", """{"a":{"b":{"c":1,"d":2}}}"""),
        new("Inline Table", "nested", "a={b={c={}}}", """{"a":{"b":{"c":{}}}}"""),
        new(
            "Inline Table",
            "newlines may stand inside its values",
            "a={b=[\n1,\n2],c=\"\"\"\nx\n\"\"\"}",
            """{"a":{"b":[1,2],"c":"x\n"}}"""),
        new("Inline Table", "white space around all its parts", "a = {\tb = 1 , c = 2 }\t", """{"a":{"b":1,"c":2}}"""),
        new("Inline Table", "under a dotted key", "a.b={c=1}\na.d={e=2}", """{"a":{"b":{"c":1},"d":{"e":2}}}"""),

        new("Array of Tables", "each header adds a table", "[[p]]\na=1\n[[p]]\n[[p]]\na=3", """{"p":[{"a":1},{},{"a":3}]}"""),
        new(
            "Array of Tables",
            "sub-tables and sub-arrays go to the last element",
            "[[f]]\nn='x'\n[f.p]\nc=1\n[[f.v]]\nn=1\n[[f.v]]\nn=2\n[[f]]\n[[f.v]]\nn=3",
            """{"f":[{"n":"x","p":{"c":1},"v":[{"n":1},{"n":2}]},{"v":[{"n":3}]}]}"""),
        new(
            "Array of Tables",
            "the same sub-table in each element",
            "[[f]]\n[f.p]\na=1\n[[f]]\n[f.p]\na=2",
            """{"f":[{"p":{"a":1}},{"p":{"a":2}}]}"""),
        new("Array of Tables", "white space inside the brackets", " [[ a . b ]] \nx=1", """{"a":{"b":[{"x":1}]}}"""),
        new("Array of Tables", "below an implicit table", "[[a.b]]\nx=1\n[a]\ny=2", """{"a":{"b":[{"x":1}],"y":2}}"""),
        new("Array of Tables", "dotted keys in each element", "[[a]]\nb.c=1\n[[a]]\nb.c=2", """{"a":[{"b":{"c":1}},{"b":{"c":2}}]}"""),
    ];
}
