using System.Text;
using System.Text.Json;

namespace Keva.Node.Configuration.Hocon;

/// <summary>Writes values as JSON, which every reader of HOCON accepts.</summary>
internal static class HoconWriter
{
    public static string Quote(string text) =>
        $"\"{JsonEncodedText.Encode(text, System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    public static string Write(HoconValue value)
    {
        var text = new StringBuilder();
        Write(value, text);
        return text.ToString();
    }

    private static void Write(HoconValue value, StringBuilder text)
    {
        switch (value)
        {
            case HoconScalar { Kind: HoconScalarKind.Null }:
                text.Append("null");
                break;
            case HoconScalar scalar:
                text.Append(Quote(scalar.Text));
                break;
            case HoconArray array:
                WriteAll(array.Items, item => Write(item, text), '[', ']', text);
                break;
            case HoconObject obj:
                WriteAll(
                    obj.Fields,
                    field =>
                    {
                        text.Append(Quote(field.Key)).Append(": ");
                        Write(field.Value, text);
                    },
                    '{',
                    '}',
                    text);
                break;
        }
    }

    private static void WriteAll<T>(IEnumerable<T> items, Action<T> write, char begin, char end, StringBuilder text)
    {
        text.Append(begin);
        var separator = "";
        foreach (var item in items)
        {
            text.Append(separator);
            separator = ", ";
            write(item);
        }

        text.Append(end);
    }
}
