using System.Runtime.CompilerServices;

namespace Keva.Cluster.Tests.Setup;

/// <summary>A test whose servers boot systemd. It is reported as skipped unless its stage has prepared their image.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactUnderSystemdAttribute : FactAttribute
{
    public static readonly string? Image = Environment.GetEnvironmentVariable("KEVA_SYSTEMD_IMAGE");

    public FactUnderSystemdAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = Image is null ? "runs with scripts/test --release --stage systemd" : null;
}
