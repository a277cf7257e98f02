using System.Globalization;
using System.Runtime.CompilerServices;

namespace Keva.Cli.Hosting;

/// <summary>
/// Gives the native program the heap limit that the ordinary build would have. .NET's manual writes the limit with <c>0x</c>, and the
/// native runtime silently ignores such a number. The node would then plan with all of the machine's memory.
/// </summary>
internal static class HeapLimit
{
    private static readonly string[] Settings = ["GCHeapHardLimit", "GCHeapHardLimitPercent"];

    /// <summary>Call this before the node plans its memory. Returns a problem, or null.</summary>
    public static string? ApplyFromEnvironment()
    {
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            return null;
        }

        foreach (var setting in Settings)
        {
            if (Read(setting) is not { } limit)
            {
                continue;
            }

            try
            {
                AppContext.SetData(setting, limit);
                GC.RefreshMemoryLimit();
            }
            catch (InvalidOperationException exception)
            {
                return $"the heap cannot have the limit in DOTNET_{setting}: {exception.Message}";
            }
        }

        return null;
    }

    private static ulong? Read(string setting)
    {
        var text = Environment.GetEnvironmentVariable($"DOTNET_{setting}") ?? Environment.GetEnvironmentVariable($"COMPlus_{setting}");
        var digits = text.AsSpan().Trim();
        if (digits.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
        {
            digits = digits[2..];
        }

        var isNumber = ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var limit);
        return isNumber && limit > 0 ? limit : null;
    }
}
