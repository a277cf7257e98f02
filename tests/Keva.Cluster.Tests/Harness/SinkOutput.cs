using System.Globalization;
using Xunit.Sdk;
using Xunit.v3;

namespace Keva.Cluster.Tests.Harness;

/// <summary>Output for shared fixtures, whose messages belong to no single test.</summary>
internal sealed class SinkOutput(IMessageSink sink) : ITestOutputHelper
{
    /// <summary>Empty, because the sink keeps no messages.</summary>
    public string Output => "";

    public void Write(string message) => WriteLine(message);

    public void Write(string format, params object[] args) => WriteLine(format, args);

    public void WriteLine(string message) => sink.OnMessage(new DiagnosticMessage(message));

    public void WriteLine(string format, params object[] args) => WriteLine(string.Format(CultureInfo.InvariantCulture, format, args));
}
