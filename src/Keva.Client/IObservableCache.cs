using System.Buffers;
using System.Collections.Specialized;

namespace Keva.Client;

/// <summary>
/// What the cache of Keva.Extensions tells the backplane of Keva.FusionCache. FusionCache itself hides the failures of its shared cache.
/// The inherited event follows each round of late removals.
/// </summary>
internal interface IObservableCache : INotifyCollectionChanged
{
    event EventHandler<CacheFailure>? ReadFailed;

    event EventHandler<CacheFailure>? SetFailed;

    /// <summary>After this time, a read has ended.</summary>
    TimeSpan MaxReadTime { get; }

    /// <summary>The cache skips these sets, because the backplane repairs them in a safer way.</summary>
    FailedValues Unrepeatable { get; }
}

/// <param name="error">Null if the caller has cancelled the call.</param>
internal sealed class CacheFailure(string key, KevaException? error) : EventArgs
{
    public string Key => key;

    public KevaException? Error => error;

    /// <summary>The value of a set. It is valid only during the event.</summary>
    public ReadOnlySequence<byte> Value { get; init; }

    /// <inheritdoc cref="KevaClient.SettlerOf"/>
    public Func<Task>? Settle { get; init; }
}
