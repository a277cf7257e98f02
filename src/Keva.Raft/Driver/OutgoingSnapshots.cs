using Keva.Raft.Messages;
using Keva.Raft.Roles;

namespace Keva.Raft.Driver;

/// <summary>Sends snapshots to the followers that need entries which the leader's log no longer has.</summary>
internal sealed class OutgoingSnapshots(
    RaftCore core,
    RaftOptions options,
    ISnapshotPort snapshots,
    LogRetention retention,
    Action<NodeId, RaftMessage> send,
    DriverCallbacks callbacks)
{
    private readonly SortedDictionary<NodeId, SnapshotSender> transfers = [];

    public IReadOnlyCollection<SnapshotSender> Transfers => transfers.Values;

    public bool IsIdle => transfers.Count == 0;

    private bool IsLeader => core.Role == RoleKind.Leader;

    public void StartTransfers(Ready ready)
    {
        foreach (var peer in ready.SnapshotsNeeded)
        {
            transfers[peer] = new SnapshotSender(peer, options);
            snapshots.Open(peer);
        }
    }

    public void Tick()
    {
        foreach (var transfer in transfers.Values.ToArray())
        {
            TickTransfer(transfer);
        }
    }

    public void OnOpened(NodeId peer, SnapshotDescription snapshot)
    {
        if (transfers.TryGetValue(peer, out var transfer))
        {
            transfer.OnOpened(snapshot);
            ReadNext(transfer);
        }
        else
        {
            // The transfer was abandoned before the snapshot was open.
            snapshots.Close(peer);
        }
    }

    public void OnChunkRead(NodeId peer, long chunkNumber, ReadOnlyMemory<byte> data, bool isLast)
    {
        // This server may have lost its leadership while the chunk was being read. Only a leader may send chunks.
        if (!IsLeader || !transfers.TryGetValue(peer, out var transfer))
        {
            return;
        }

        if (transfer.OnChunkRead(core.Term, chunkNumber, data, isLast) is { } message)
        {
            send(peer, message);
        }

        ReadNext(transfer);
    }

    public void OnResponse(NodeId from, InstallSnapshotResponse response)
    {
        if (!transfers.TryGetValue(from, out var transfer) || !transfer.OnResponse(response))
        {
            return;
        }

        if (response.Installed)
        {
            transfers.Remove(from);
            retention.OnSnapshotInstalled(transfer);
            snapshots.Close(from);
            if (response.Snapshot.Index < core.Log.Start.Index)
            {
                callbacks.SnapshotOutdated(from);
            }

            core.OnSnapshotSent(from, response.Snapshot.Index);
        }
        else
        {
            ReadNext(transfer);
        }
    }

    public void Abort(NodeId peer)
    {
        if (transfers.Remove(peer))
        {
            snapshots.Close(peer);
            core.OnSnapshotFailed(peer);
        }
    }

    private void TickTransfer(SnapshotSender transfer)
    {
        if (!IsLeader || transfer.IsTimedOut)
        {
            var reason = transfer.IsTimedOut ? "it has stored no further chunk in time" : "this node no longer leads";
            callbacks.SnapshotAbandoned(transfer.Peer, reason);
            Abort(transfer.Peer);
        }
        else
        {
            transfer.Tick();
            ReadNext(transfer);
        }
    }

    private void ReadNext(SnapshotSender transfer)
    {
        if (transfer.TakeRead(callbacks.SnapshotWindow()) is { } chunk)
        {
            snapshots.ReadChunk(transfer.Peer, chunk);
        }
    }
}
