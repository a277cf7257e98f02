using Orleans.Serialization.Serializers;
using Orleans.Storage;
using static Keva.Orleans.ServiceStore;

namespace Keva.Orleans;

/// <summary>Stores each state as one key, whose revision is the state's ETag. A cleared state has neither a key nor an ETag.</summary>
internal sealed class KevaGrainStorage(ServiceStore store, string name, IGrainStorageSerializer serializer, IActivatorProvider activators)
    : IGrainStorage
{
    private readonly string prefix = $"{store.Prefix}states/{Segment(name)}/";

    // These methods continue on the grain's scheduler, because they change the grain's state.
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (await ForGrainAsync(store.Client.GetAsync(KeyOf(stateName, grainId))) is not { } entry)
        {
            Reset(grainState);
            return;
        }

        grainState.State = serializer.Deserialize<T>(entry.Value) ?? activators.GetActivator<T>().Create();
        (grainState.ETag, grainState.RecordExists) = (ETagOf(entry.Revision), true);
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var key = KeyOf(stateName, grainId);
        var value = serializer.Serialize(grainState.State).ToMemory();
        var revision = await ForGrainAsync(store.Client.TrySetAsync(key, value, RevisionOf(grainState.ETag)))
            ?? throw await DescribeConflictAsync(key, grainState.ETag);
        (grainState.ETag, grainState.RecordExists) = (ETagOf(revision), true);
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var key = KeyOf(stateName, grainId);
        var isCleared = RevisionOf(grainState.ETag) is > 0 and var revision
            ? await ForGrainAsync(store.Client.TryDeleteAsync(key, revision))
            : await ForGrainAsync(store.Client.GetAsync(key)) is null;
        if (!isCleared)
        {
            throw await DescribeConflictAsync(key, grainState.ETag);
        }

        Reset(grainState);
    }

    private string KeyOf(string stateName, GrainId grain) => $"{prefix}{Segments(grain)}/{Segment(stateName)}";

    private void Reset<T>(IGrainState<T> state) =>
        (state.State, state.ETag, state.RecordExists) = (activators.GetActivator<T>().Create(), null, false);

    private async Task<InconsistentStateException> DescribeConflictAsync(string key, string? etag)
    {
        var stored = await ForGrainAsync(store.Client.GetAsync(key));
        return new InconsistentStateException(
            $"The state at '{key}' has changed since this activation read or wrote it.",
            stored is null ? null : ETagOf(stored.Revision),
            etag);
    }
}
