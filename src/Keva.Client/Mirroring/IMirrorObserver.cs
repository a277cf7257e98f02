namespace Keva.Client.Mirroring;

/// <summary>Gets the results of a <see cref="MirrorLoop"/>. The calls do not overlap, and the loop waits for each call.</summary>
internal interface IMirrorObserver
{
    /// <summary>A snapshot also ends the previous error.</summary>
    /// <param name="changes">
    /// The changes since the previous snapshot, which may be none; null if the loop has listed the keys anew. The loop reuses the list.
    /// </param>
    void OnSnapshot(KevaSnapshot snapshot, IReadOnlyList<KevaChange>? changes);

    /// <summary>The loop tries again after a pause.</summary>
    void OnError(KevaException exception);
}
