using Akka.Actor;
using Akka.Hosting;
using Keva.Journal.Directories;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Schedule;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Health;
using Keva.Node.Hosting.Reconciling;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Stops;
using Keva.Node.Memory;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Routing;
using Keva.Node.Services;
using Keva.Node.Services.Keys;

namespace Keva.Node.Hosting;

/// <summary>
/// Assembles a node from its ports, starts it, and stops it. The program, an embedded node and the simulator all run this class. So it
/// takes all time from <see cref="NodePorts.Clock"/>, and gives no work to the thread pool. A node cannot start a second time.
/// </summary>
internal sealed class NodeLifecycle(NodeSettings settings, NodePorts ports) : IAsyncDisposable
{
    // On a busy machine, the first actor may need many seconds to start, because its code is compiled only then.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    // Cancelled when the stop begins, or the node is disposed of.
    private readonly CancellationTokenSource ending = new();

    // A stop and a disposal wait for this task, so that they find no node that is half assembled.
    private Task starting = Task.CompletedTask;
    private volatile NodeParts? parts;
    private IFront? front;
    private volatile bool hasLeft;

    public NodeState State { get; } = new(settings, ports);

    /// <summary>Null until the start has assembled the node.</summary>
    public NodeParts? Parts => parts;

    /// <summary>Starts the actors, then the front, and then the background work. Returns before the node has loaded its data.</summary>
    /// <exception cref="IOException">The front cannot use its port.</exception>
    /// <exception cref="TimeoutException">The first actor does not answer.</exception>
    /// <exception cref="OperationCanceledException">The caller, a stop or a disposal has aborted the start.</exception>
    public async Task StartAsync(ActorSystemPort actors, CancellationToken cancellation)
    {
        var started = new TaskCompletionSource();
        _ = Interlocked.Exchange(ref starting, started.Task);
        try
        {
            using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellation, ending.Token);
            abort.Token.ThrowIfCancellationRequested();
            var root = await StartActorsAsync(actors, abort.Token);
            var node = Assemble(root, ActorRegistry.For(actors.System));
            parts = node;
            front = ports.CreateFront(node);
            await front.StartAsync(abort.Token);
            node.Backups?.Start();
            _ = ReconcileAsync(node);
        }
        finally
        {
            started.SetResult();
        }
    }

    /// <summary>
    /// Saves the last changes, ends the waits for locks, leaves the cluster if it should, hands over the leadership, and answers the
    /// waiting requests. Afterwards the host may end the actor system. No acknowledged write is lost if the stop is cut short.
    /// </summary>
    /// <param name="mustLeave">Whether to leave the cluster even without <c>membership.leave-on-stop</c>.</param>
    /// <param name="force">Ends all waiting.</param>
    /// <returns>False if the stop was cut short, by <paramref name="force"/> or by <c>actors.shutdown-timeout</c>.</returns>
    public async Task<bool> StopAsync(bool mustLeave, CancellationToken force)
    {
        var leaves = !hasLeft && (mustLeave || settings.Membership.LeaveOnStop);
        var timeLimit = leaves ? ActorSystemConfiguration.StopTimeOf(settings) : settings.Actors.ShutdownTimeout;
        using var timeout = new CancellationTokenSource(timeLimit, ports.Clock);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(force, timeout.Token);
        var start = Volatile.Read(ref starting);
        await start.WaitAsync(deadline.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var mayStopInOrder = start.IsCompleted && !ending.IsCancellationRequested;

        // This also aborts a start that has used up the time of the stop.
        ending.Cancel();
        if (!mayStopInOrder || parts is not { } node || front is null)
        {
            return false;
        }

        node.Services.Operations.Stops.Announce();

        // This comes first, because the last changes can be saved only while the Raft groups serve.
        await SaveLastChangesAsync(node, deadline.Token);
        await EndLockWaitsAsync(node, deadline.Token);
        if (leaves)
        {
            await LeaveAsync(node, deadline.Token);
        }

        NodeLog.Stopping(ports.Logger);
        return await FinishRequestsAsync(node, front, deadline.Token);
    }

    /// <summary>Ends the background work, and closes the front at once. The host then ends the actors, and closes the ports.</summary>
    public async ValueTask DisposeAsync()
    {
        ending.Cancel();
        await Volatile.Read(ref starting);
        if (parts?.Backups is { } backups)
        {
            await backups.DisposeAsync();
        }

        if (front is not null)
        {
            await front.DisposeAsync();
        }
    }

    private static async Task SaveLastChangesAsync(NodeParts node, CancellationToken deadline)
    {
        if (node.Backups is { } backups)
        {
            await backups.StopAsync().WaitAsync(deadline)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task<IActorRef> StartActorsAsync(ActorSystemPort actors, CancellationToken cancellation)
    {
        var setup = new NodeActorSetup(settings, ports, State, actors.Cluster);
        var root = actors.System.ActorOf(ActorProps.Create(() => new NodeActor(setup)), actors.RootName);

        // Once the node actor answers, its children are in the ActorRegistry. The method ActorRegistry.GetAsync of Akka.Hosting cannot be
        // used instead: it looks for the actor before it registers the waiting caller, and so misses an actor that is registered in
        // between.
        await AskAsync<ActorIdentity>(root, new Identify(messageId: null), StartTimeout, cancellation);
        return root;
    }

    private NodeParts Assemble(IActorRef root, ActorRegistry actors)
    {
        var backlog = new WatchBacklog(ports.Memory.Budgets.UnreadChangeBytes);
        var layer = CreateServices(root, actors, backlog);
        var backups = CreateBackups(layer.Services);
        var backupFiles = new BackupFileResponder(() => backups?.Files);
        actors.Get<RoutingActor>().Tell(new ServicesStarted(layer.UsageSurvey.MeasureAsync, backupFiles.AnswerAsync), ActorRefs.NoSender);
        return new NodeParts(State, root, layer, backlog, backups, CreateReconciler(layer.Services, actors));
    }

    private ServiceLayer CreateServices(IActorRef root, ActorRegistry actors, WatchBacklog backlog) => new(new ServiceSetup
    {
        NodeActor = root,
        Actors = actors,
        Views = State.Views,
        Spaces = State.Spaces,
        Feeds = State.Feeds,
        Readiness = State.Readiness,
        Names = settings.Membership.Names,
        Checkpoints = ports.Checkpoints,
        Statistics = ports.Statistics,
        Backlog = backlog,
        Memory = ports.Memory,
        Rules = new RequestRules(settings.Store.MaxKeyBytes, settings.Store.MaxValueBytes),
        RequestTimeout = settings.Http.RequestTimeout,
        LeaderWait = settings.Http.LeaderWait,
        AnswerTimeout = ports.AnswerTimeout,
        Clock = ports.Clock,
        NewId = ports.NewId,
        AccessLogger = ports.AccessLogger,
        ServesEtcd = settings.EtcdEndpoint is not null,
        LastWriteBeforeStart = ports.LastWriteBeforeStart,
        OnLeft = OnLeft,
        Admission = ports.Admission,
    });

    private BackupScheduler? CreateBackups(NodeServices services)
    {
        if (settings.Backup is not { Directory.Length: > 0 } backup)
        {
            return null;
        }

        var operations = services.Operations;
        var storage = ports.Backups;
        var backupPorts = new BackupPorts(
            cancellation => operations.Backups.OpenAsync(skipsUnavailable: true, cancellation),
            operations.BackupSlot,
            () => State.Views.Current,
            storage.OpenDirectory,
            storage.QueryJournalDisk,
            settings.Warnings.LowDiskBytes)
        {
            Changes = operations.Changes,
            Followers = operations.Followers,
            SharesDisk = storage.SharesJournalDisk,
            NewChainId = () => (ulong)ports.NewId(),
        };
        return new BackupScheduler(backup with { Directory = storage.DirectoryPath }, backupPorts, ports.Clock, ports.Logger);
    }

    private Reconciler CreateReconciler(NodeServices services, ActorRegistry actors)
    {
        var storage = ports.Backups;
        var directory = ports.Directory;
        var survey = new BackupSurvey(storage.Disks, ports.Memory.Budgets.MaxDataBytes, directory.CreateScratchFile);
        var stop = ending.Token;
        var foreignSeeds = ports.Statistics.Gossip.ForeignSeeds;
        return new Reconciler(new ReconcilerSetup(services.Operations, actors, ports.Identities, foreignSeeds, ports.Clock, ports.Logger)
        {
            Membership = settings.Membership,
            Security = settings.Security,
            ReadDesiredState = ports.ReadDesiredState,
            SurveyBackups = wanted => storage.RunBlockingAsync(() => survey.RunAsync(wanted, stop), stop),
            BuildBackup = ids => storage.RunBlockingAsync(() => survey.BuildIntoAsync(ids, directory.CreateScratchFile(), stop), stop),
            Directory = directory,
            NewId = () => Math.Max((ulong)ports.NewId(), 1),
            Restart = settings.Journal.Plugin == JournalKind.Keva ? ports.Restart : null,
        });
    }

    // Nothing waits for the reconciler's end, because a backup directory may hang.
    private async Task ReconcileAsync(NodeParts node)
    {
        try
        {
            await node.Reconciler.RunAsync(ending.Token);
        }
        catch (Exception exception) when (!ending.IsCancellationRequested)
        {
            ports.OnFailure(node.Root, exception);
        }
    }

    private void OnLeft()
    {
        hasLeft = true;
        ports.OnLeft();
    }

    // Once the node has left its cluster or has stopped, it can no longer remove its clients' sessions from the queues of the locks.
    private async Task EndLockWaitsAsync(NodeParts node, CancellationToken deadline)
    {
        using var grace = new CancellationTokenSource(ServiceSetup.AnswerGrace, ports.Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(deadline, grace.Token);
        await node.Services.LockRequests.StopAsync(limit.Token);
    }

    private async Task LeaveAsync(NodeParts node, CancellationToken deadline)
    {
        // Cluster.Leave alone asks for this one node, so it may leave a smaller cluster behind.
        var minVoters = settings.Membership.LeaveOnStop ? ClusterHealth.MinVoters : 0;
        var timeLimit = Departure.TimeLimitFor(settings.Actors);
        try
        {
            var departure = node.Services.Operations.Departure.RunAsync(minVoters, timeLimit);
            if (await departure.WaitAsync(timeLimit, ports.Clock, deadline) is { } reason)
            {
                NodeLog.NotLeft(ports.Logger, reason);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or TimeoutException)
        {
            NodeLog.LeaveCutShort(ports.Logger);
        }
    }

    private async Task<bool> FinishRequestsAsync(NodeParts node, IFront servers, CancellationToken deadline)
    {
        using var grace = new CancellationTokenSource(Timeout.InfiniteTimeSpan, ports.Clock);
        using var cut = CancellationTokenSource.CreateLinkedTokenSource(deadline, grace.Token);
        var answering = Task.CompletedTask;
        var isComplete = true;
        try
        {
            // First transfer leadership, so that the next leader serves the requests that are in progress. Only then refuse new requests.
            await AskAsync<LeadershipHandedOver>(node.Root, PrepareToStop.Instance, settings.Actors.ShutdownTimeout, deadline);
            answering = servers.StopAsync(cut.Token);
            await answering.WaitAsync(ServiceSetup.AnswerGrace, ports.Clock, deadline)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await AskAsync<NodeStopped>(node.Root, StopNode.Instance, settings.Actors.ShutdownTimeout, deadline);
        }
        catch (Exception exception) when (exception is OperationCanceledException or TimeoutException)
        {
            // The node must stop at once, so the requests that are still waiting get no answer.
            isComplete = false;
        }

        grace.CancelAfter(ServiceSetup.AnswerGrace);
        await answering;
        return isComplete;
    }

    private async Task AskAsync<TAnswer>(IActorRef actor, object message, TimeSpan timeout, CancellationToken cancellation)
        where TAnswer : class
    {
        if (await actor.AskWithinAsync<TAnswer>(message, timeout, ports.Clock).WaitAsync(cancellation) is null)
        {
            throw new TimeoutException($"{actor.Path.Name} has not answered {message.GetType().Name}");
        }
    }
}
