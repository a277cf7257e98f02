using Akka.Hosting;
using Keva.Journal.Checkpoints;
using Keva.Node.Gateway;
using Keva.Node.Placement.Backups;
using Keva.Node.Placement.Moves;
using Keva.Node.Placement.Repairs;
using Keva.Node.Placement.Replicas;
using Keva.Node.Service;
using Keva.Node.State;

namespace Keva.Simulator.World;

/// <summary>The product's classes behind the routes for operators, on one simulated node.</summary>
internal sealed class OperatorServices
{
    private readonly ServiceLayer services;
    private readonly BackupSource backups;

    public OperatorServices(
        ServiceLayer services, IKeyValueStore keys, IReadOnlyActorRegistry actors, ICheckpointStore checkpoints, StoreStatistics store)
    {
        this.services = services;
        var (groups, views, directory, clock) = (services.OpenGroups(), services.Views, services.Spaces, services.Clock);
        var unused = new ClusterUse([], 0, [], ServesEtcd: false);
        var survey = new ReplicaSurvey(views, directory, actors, clock);
        var snapshots = new SpaceSnapshots(directory, services.Settings.Http.RequestTimeout, clock);
        Layouts = new LayoutOperations(groups, directory, services.Upgrade, () => Task.FromResult(unused));
        Spaces = new SpaceOperations(groups.Main, keys, directory, clock) { Groups = groups, Layouts = Layouts };
        Recovery = new SpaceRecovery(groups.Main, Spaces, directory, actors, clock) { Replicas = survey };
        Replicas = new OwnReplicas(groups.Main, views, directory, survey, store, () => views.LastContact(clock));
        backups = new BackupSource(groups.Main, GroupsOfBackup, () => directory.Table.Layout, new MoveHold(groups.Main).SetAsync);

        IReadOnlyList<BackupGroup> GroupsOfBackup() =>
            [new(default, new GroupReplica(keys, actors.Get<StoreActor>(), checkpoints).OpenAsync), .. snapshots.GroupsOf(views.Current)];
    }

    public LayoutOperations Layouts { get; }

    public SpaceOperations Spaces { get; }

    public SpaceRecovery Recovery { get; }

    public OwnReplicas Replicas { get; }

    /// <summary>Returns null if the backup fails.</summary>
    public async Task<byte[]?> BackUpAsync()
    {
        var opening = await backups.OpenAsync(skipsUnavailable: false, CancellationToken.None);
        using var snapshot = opening.Snapshot;
        if (snapshot is null)
        {
            return null;
        }

        using var writer = new BackupWriter();
        List<byte> file = [.. writer.Begin(opening.Describe(services.Views.Current, services.Clock.GetUtcNow())).Span];
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            var reading = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
            snapshot.Read(number, reading.SetResult);
            if ((await reading.Task).Chunk is not { } chunk)
            {
                return null;
            }

            isLast = chunk.IsLast;
            file.AddRange(writer.Add(chunk.Records).Span);
        }

        return [.. file, .. writer.End().Span];
    }
}
