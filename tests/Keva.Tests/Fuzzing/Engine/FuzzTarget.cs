namespace Keva.Tests.Fuzzing.Engine;

/// <summary>
/// Passes an input to a reader while the meter measures, then checks the result. Above all, an accepted input must mean the same after it
/// is written and read again. Unexpected exceptions from the reader propagate.
/// </summary>
internal delegate FuzzOutcome FuzzProbe(byte[] input, FuzzMeter meter);

/// <summary>The allowed cost of reading: a fixed amount per input, plus an amount per byte.</summary>
internal sealed record FuzzLimits
{
    public long FixedBytes { get; init; } = 64 * 1024;

    public long BytesPerByte { get; init; } = 32;

    public TimeSpan FixedTime { get; init; } = TimeSpan.FromMilliseconds(200);

    public TimeSpan TimePerByte { get; init; } = TimeSpan.FromMicroseconds(1);

    public long BytesFor(int length) => FixedBytes + BytesPerByte * length;

    public TimeSpan TimeFor(int length) => FixedTime + TimePerByte * length;
}

/// <summary>A reader of bytes or text from outside, and what the fuzzer needs to know to try it.</summary>
/// <param name="Name">Names it in reports and in <c>KEVA_FUZZ_TARGET</c>.</param>
/// <param name="Probe">Tries one input.</param>
/// <param name="Corpus">Makes inputs to begin with, most of them valid.</param>
internal sealed record FuzzTarget(string Name, FuzzProbe Probe, Func<IEnumerable<byte[]>> Corpus)
{
    /// <summary>Tokens that mean something to the reader.</summary>
    public IReadOnlyList<byte[]> Tokens { get; init; } = [];

    /// <summary>Generates an input from scratch in the reader's format; null if the target has no generator.</summary>
    public Func<FuzzRandom, byte[]>? Generate { get; init; }

    /// <summary>Makes checksums right again, so that damage gets past them; applied to three inputs out of four.</summary>
    public Action<byte[]>? Repair { get; init; }

    public FuzzLimits Limits { get; init; } = new();

    /// <summary>The limits for an input, where they depend on more than its length; null: <see cref="Limits"/> for all.</summary>
    public Func<byte[], FuzzLimits>? LimitsFor { get; init; }

    /// <summary>Tries in an ordinary run of the tests: about a third of a second.</summary>
    public int Tries { get; init; } = 5_000;

    /// <summary>Whether the reader must accept every input.</summary>
    public bool RefusesNothing { get; init; }

    /// <summary>The readers that this target stands for, as <c>Type.Method</c>.</summary>
    public IReadOnlyList<string> Covers { get; init; } = [];

    public override string ToString() => Name;
}
