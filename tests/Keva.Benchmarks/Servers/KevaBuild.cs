namespace Keva.Benchmarks.Servers;

/// <summary>A <c>keva</c> program, and the name of its clusters in reports.</summary>
internal sealed record KevaBuild(string SystemName, string Program)
{
    public const string Name = "keva";

    /// <summary>
    /// The program to measure. The environment variable names the one that <c>scripts/publish</c> has made, which is
    /// also the one that servers run. Without it, this is the program that was built together with the benchmark.
    /// </summary>
    public static readonly KevaBuild Today = new(
        Name, Environment.GetEnvironmentVariable("KEVA_PROGRAM") ?? Path.Combine(AppContext.BaseDirectory, Name));
}
