using System.Buffers;
using System.Text.Json;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// Lets requests that arrive close together share one description of the cluster. Every .NET client polls for the members, and a
/// description evaluates all Raft groups. Any thread may use this class.
/// </summary>
internal sealed class SharedClusterModel(Func<ClusterView, ClusterModel> describe, TimeProvider clock)
{
    /// <summary>A new view ends the sharing at once. This limit is for what changes without a new view, such as the spaces.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(200);

    private readonly Lock gate = new();
    private Description? latest;

    /// <param name="reservedBytes">See <see cref="ClusterModel.ReservedBytes"/>.</param>
    public (ClusterModel Model, ReadOnlyMemory<byte> Json) For(ClusterView view, long? reservedBytes)
    {
        lock (gate)
        {
            if (latest is null || !IsCurrent(latest, view, reservedBytes))
            {
                var began = clock.GetTimestamp();
                var model = describe(view) with { ReservedBytes = reservedBytes };
                latest = new Description(view, model, Serialize(model), began);
            }

            return (latest.Model, latest.Json);
        }
    }

    private static ReadOnlyMemory<byte> Serialize(ClusterModel model)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = BodySegment.Escaping });
        JsonSerializer.Serialize(json, model, ApiJson.Default.ClusterModel);
        return buffer.WrittenMemory;
    }

    private bool IsCurrent(Description known, ClusterView view, long? reservedBytes) =>
        ReferenceEquals(known.View, view) && known.Model.ReservedBytes == reservedBytes && clock.GetElapsedTime(known.Began) < MaxAge;

    private sealed record Description(ClusterView View, ClusterModel Model, ReadOnlyMemory<byte> Json, long Began);
}
