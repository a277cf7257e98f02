using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Keva.Cli.Outputs;
using Spectre.Console.Rendering;

namespace Keva.Cli.Printing;

/// <summary>Prints the result of a command in the requested format.</summary>
internal sealed class CommandOutput(OutputFormat format)
{
    /// <summary>Escapes characters only where JSON requires it.</summary>
    private static readonly JsonWriterOptions OneLine = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly JsonWriterOptions Indented = OneLine with { Indented = true };

    public bool IsJson => format == OutputFormat.Json;

    public bool IsTable => format == OutputFormat.Table;

    /// <summary>Formats one object of a stream as a single line.</summary>
    public static string LineOf<T>(T json, JsonTypeInfo<T> type) => Format(json, type, OneLine);

    /// <summary>Formats the only object that a command prints.</summary>
    public static string DocumentOf<T>(T json, JsonTypeInfo<T> type) => Format(json, type, Indented);

    /// <summary>Prints a result that looks the same on a terminal and in a pipe.</summary>
    public void Print<T>(T json, JsonTypeInfo<T> type, string text) => Terminal.Line(IsJson ? DocumentOf(json, type) : text);

    public void Print<T>(T json, JsonTypeInfo<T> type, Func<string> text, Func<IRenderable> table)
    {
        if (IsTable)
        {
            StyledOutput.Write(table());
        }
        else
        {
            Print(json, type, IsJson ? "" : text());
        }
    }

    /// <summary>Prints the result of a command that changes something: the action that it took, and the members affected.</summary>
    public void PrintDone(string what, string sentence, params IEnumerable<string> members) =>
        Print(new DoneOutput(what, members), CliJson.Default.DoneOutput, sentence);

    private static string Format<T>(T json, JsonTypeInfo<T> type, JsonWriterOptions options)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(bytes, options))
        {
            JsonSerializer.Serialize(writer, json, type);
        }

        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }
}
