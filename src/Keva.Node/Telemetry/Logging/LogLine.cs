using System.Collections;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Telemetry.Logging;

/// <summary>A copy of a log line's text and fields. The caller may reuse the original as soon as its call has returned.</summary>
internal sealed class LogLine(
    ILogger target, LogLevel level, EventId id, string text, KeyValuePair<string, object?>[] fields, Exception? exception)
    : IReadOnlyList<KeyValuePair<string, object?>>
{
    private const int OverheadBytes = 256;

    // The context has the caller's trace and scopes.
    private readonly ExecutionContext? context = ExecutionContext.Capture();

    /// <summary>An estimate of the line's memory. The text counts twice, because the fields repeat parts of it.</summary>
    public long Bytes { get; } = OverheadBytes + (sizeof(char) * ((2L * text.Length) + (exception?.ToString().Length ?? 0)));

    public int Count => fields.Length;

    public KeyValuePair<string, object?> this[int index] => fields[index];

    /// <summary>Passes the line to the host's logger, which may block or throw.</summary>
    public void Write()
    {
        if (context is null)
        {
            WriteToTarget();
        }
        else
        {
            ExecutionContext.Run(context, static line => ((LogLine)line!).WriteToTarget(), this);
        }
    }

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => fields.AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => text;

    private void WriteToTarget() => target.Log(level, id, this, exception, static (line, _) => line.ToString());
}
