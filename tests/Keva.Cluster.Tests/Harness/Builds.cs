namespace Keva.Cluster.Tests.Harness;

/// <summary>The trait for tests that can tell the ordinary build from the native program.</summary>
internal static class Builds
{
    public const string Name = "Builds";

    /// <summary>
    /// The test also runs on the ordinary build, with <c>scripts/test --release</c>. The builds differ in their memory, their start,
    /// their handling of signals, their use of reflection, and in how they load SQLite and other libraries.
    /// One test for each such difference is enough.
    /// </summary>
    public const string Both = "Both";
}
