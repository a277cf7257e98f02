using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Keva.Tests.Fuzzing.Engine;

/// <summary>A check in a probe failed: the reader broke a rule without throwing.</summary>
internal sealed class FuzzCheckException(string rule) : Exception(rule);

/// <summary>An input that made a reader fail. The message contains everything needed to reproduce the failure.</summary>
internal sealed class FuzzFinding : Exception
{
    private FuzzFinding(string message, byte[] input, Exception? cause)
        : base(message, cause) => Input = input;

    /// <summary>The input, shrunk as far as possible.</summary>
    public byte[] Input { get; }

    public static FuzzFinding Of(FuzzTarget target, ulong campaign, long attempt, string problem, byte[] input, Exception? cause = null) =>
        new(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{target.Name}: {problem}\ninput of {input.Length} bytes, in base64: {Convert.ToBase64String(input)}\n")
                + string.Create(
                    CultureInfo.InvariantCulture, $"again: KEVA_FUZZ_SEED={campaign} KEVA_FUZZ_TARGET='{target.Name}', try {attempt}"),
            input,
            cause);
}

/// <summary>Assertions for probes.</summary>
internal static class FuzzCheck
{
    public static void That([DoesNotReturnIf(false)] bool condition, string rule)
    {
        if (!condition)
        {
            throw new FuzzCheckException(rule);
        }
    }

    public static void Same(string expected, string actual, string rule)
    {
        if (!string.Equals(expected, actual, StringComparison.Ordinal))
        {
            throw new FuzzCheckException($"{rule}: '{expected}' became '{actual}'");
        }
    }

    public static void Same(ReadOnlySpan<byte> expected, ReadOnlySpan<byte> actual, string rule)
    {
        if (!expected.SequenceEqual(actual))
        {
            throw new FuzzCheckException($"{rule}: {Convert.ToHexStringLower(expected)} became {Convert.ToHexStringLower(actual)}");
        }
    }
}
