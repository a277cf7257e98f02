using Microsoft.Extensions.Primitives;

namespace Keva.Client;

/// <inheritdoc cref="KevaMirror"/>
public interface IKevaMirror : IAsyncDisposable, IDisposable
{
    /// <inheritdoc cref="KevaMirror.Snapshot"/>
    KevaSnapshot Snapshot { get; }

    /// <inheritdoc cref="KevaMirror.LastContact"/>
    DateTimeOffset LastContact { get; }

    /// <inheritdoc cref="KevaMirror.Error"/>
    KevaException? Error { get; }

    /// <inheritdoc cref="KevaMirror.GetChangeToken"/>
    IChangeToken GetChangeToken();

    /// <inheritdoc cref="KevaMirror.WaitForRevisionAsync"/>
    Task<KevaSnapshot> WaitForRevisionAsync(long revision, CancellationToken cancellationToken = default);
}
