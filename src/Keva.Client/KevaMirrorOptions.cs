namespace Keva.Client;

/// <summary>The settings of a <see cref="KevaMirror"/>.</summary>
public sealed class KevaMirrorOptions
{
    internal const long DefaultMaxBytes = 64 * 1024 * 1024;

    /// <summary>
    /// The most memory that one snapshot may take. A key counts with its value, two bytes for each character, and 160 bytes more. The
    /// default is 64 MiB.
    /// </summary>
    public long MaxBytes { get; init; } = DefaultMaxBytes;
}
