using System.Collections.Concurrent;
using System.Security.Cryptography;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Gossip.Sockets;
using Keva.Node.Hosting.Reconciling;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Joining;
using Keva.Node.Recovery.Offline;
using Keva.Node.Routing;
using Keva.Node.Security;
using Keva.Node.Security.Admission;
using Keva.Node.Telemetry;
using Keva.Node.Telemetry.Warnings;
using Keva.Node.Transport;
using Keva.Raft;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

/// <summary>
/// The resources of a node's actors: the working directory, the sockets for other nodes, and the telemetry. The telemetry is attached to
/// the calls between the actors and these resources, and is not built into the actors. So the simulator can run the same actors without
/// telemetry.
/// </summary>
internal sealed class NodeResources : IAsyncDisposable
{
    private readonly NodeSettings settings;
    private readonly WorkingDirectory directory;
    private readonly SocketGossipNetwork gossipNetwork;
    private readonly RemotePeerNetwork network;
    private readonly NodeFoundation foundation;
    private readonly ICheckpointStore checkpoints;
    private readonly ConcurrentDictionary<GroupId, ICheckpointStore> spaceCheckpoints = new();

    private NodeResources(NodeFoundation foundation, ICheckpointStore stored, ILogger logger)
    {
        this.foundation = foundation;
        settings = foundation.Settings;
        directory = foundation.Directory;
        network = foundation.Network;
        gossipNetwork = new SocketGossipNetwork { Admission = foundation.Admission };
        network.AdoptGossip = gossipNetwork.TryAdopt;
        Inbound = new InboundPeers(logger, TimeProvider.System) { OnMembers = network.SetMembers, Admission = Admission };
        foundation.Admission.OnCallerRefused = Inbound.OnStranger;
        Views = new ClusterViewHolder(InitialView()) { Detours = () => network.Traffic.DetoursOf(settings.Identity) };
        Telemetry = new NodeTelemetry(
            TelemetrySetupFactory.Create(settings), directory, Views, network.Traffic, Inbound, TimeProvider.System, logger);
        network.Resolver.FindByGossip = (host, port) => MemberTags.FindAddress(Telemetry.Statistics.Gossip.Pool, host, port);
        checkpoints = Telemetry.Instrument(stored);
        Ports = new NodePorts(
            foundation.Journal.Open(directory, Telemetry),
            checkpoints,
            Telemetry.Instrument(network),
            gossipNetwork,
            foundation.GossipKeys,
            new IdentityFile(directory),
            TimeProvider.System,
            new Random(RandomNumberGenerator.GetInt32(int.MaxValue)),
            logger,
            Statistics: Telemetry.Statistics)
        {
            SpaceCheckpoints = OpenSpaceCheckpoints,
            HasSpaceCheckpoint = space => File.Exists(directory.CheckpointPathOf(space)),
            DeleteSpaceCheckpoints = DeleteSpaceCheckpoints,
            SaveFile = SaveFile,
            FindBackups = completed => _ = ReconcilerHost.FindFormerBackupsAsync(settings, completed),
            History = new HistoryFilesOnDisk(directory.DirectoryPath).Open(),
            LastWriteBeforeStart = directory.LastWrite,
        };
    }

    public NodeTelemetry Telemetry { get; }

    /// <summary>The cluster as this node sees it. Can be read from any thread.</summary>
    public ClusterViewHolder Views { get; }

    /// <summary>The spaces of the cluster, and their replicas on this node.</summary>
    public SpaceDirectory Spaces { get; } = new();

    /// <summary>Receives the connections of other nodes.</summary>
    public InboundPeers Inbound { get; }

    public NodePorts Ports { get; }

    public AddressAdmission Admission => foundation.Admission.Addresses;

    /// <summary>The node's certificate; null without TLS.</summary>
    public CertificateStore? Certificates => foundation.Certificates;

    /// <summary>Opens the resources that <paramref name="foundation"/> does not contain, and binds the port for other nodes.</summary>
    /// <param name="foundation">This method takes ownership of the foundation, even if the method fails.</param>
    /// <param name="logger">Receives the node's log lines.</param>
    /// <param name="cancellation">Ends the wait for room for the <see cref="UpgradeCopy"/>.</param>
    /// <exception cref="IOException">The port or the working directory cannot be used. The message says which one and why.</exception>
    public static async Task<NodeResources> OpenAsync(NodeFoundation foundation, ILogger logger, CancellationToken cancellation)
    {
        ICheckpointStore? stored = null;
        NodeResources? resources = null;
        try
        {
            await new UpgradeCopy(foundation.Directory).KeepBeforeStartAsync(logger, TimeProvider.System, cancellation);
            stored = SqliteCheckpointStore.Open(foundation.Directory.CheckpointPath);
            resources = new NodeResources(foundation, stored, logger);
            await resources.ListenAsync(logger);
            return resources;
        }
        catch
        {
            if (resources is not null)
            {
                await resources.DisposeAsync();
            }
            else
            {
                stored?.Dispose();
                await foundation.DisposeAsync();
            }

            throw;
        }
    }

    /// <summary>Call this only when the actors have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await network.DisposeAsync();
        await gossipNetwork.DisposeAsync();
        await Telemetry.DisposeAsync();
        foundation.Journal.Dispose();
        checkpoints.Dispose();
        foreach (var space in spaceCheckpoints.Values)
        {
            space.Dispose();
        }

        await foundation.DisposeAsync();
    }

    private async Task ListenAsync(ILogger logger)
    {
        network.Listen(settings.PeerEndpoint.Host, settings.PeerEndpoint.Port, Telemetry.Instrument(Inbound));
        gossipNetwork.Bind(network.LocalEndPoints);
        if (foundation.Certificates is { } certificates)
        {
            certificates.RequiredName = () => Views.Current.IsAlone ? null : settings.Identity;
            Views.HasUnusableCertificate = () => !certificates.IsUsable;
            certificates.StartPolling(TimeProvider.System, logger);
        }

        var open = await Task.Run(() =>
            SecurityMonitor.FindExposedAddress(network.LocalEndPoints, settings.HttpEndpoint, settings.Http.ListenEverywhere));
        Telemetry.Observe(new SecurityMonitor(foundation.Certificates, open, Admission));
        var others = settings.InitialMembers.Select(member => member.PeerEndpoint).Concat(settings.JoinAddresses);
        if (await LoopbackCheck.ValidateAsync(network.LocalEndPoints, settings.PeerEndpoint, others) is { } problem)
        {
            Views.Isolate(problem);
        }
    }

    private ICheckpointStore OpenSpaceCheckpoints(GroupId space)
    {
        var opened = Telemetry.InstrumentSpace(SqliteCheckpointStore.OpenWithLoad(directory.CheckpointPathOf(space)));
        spaceCheckpoints[space] = opened;
        return opened;
    }

    private void DeleteSpaceCheckpoints(GroupId space)
    {
        // Closing a checkpoint store blocks until the store's thread has ended. The caller is an actor and must not block, so close the
        // store on the thread pool.
        if (spaceCheckpoints.TryRemove(space, out var store))
        {
            _ = Task.Run(() =>
            {
                store.Dispose();
                directory.DeleteCheckpointOf(space);
            });
        }
    }

    private void SaveFile(string name, Action<Stream> write, Action<string?> completed) => _ = Task.Run(() =>
    {
        try
        {
            AtomicFile.Write(Path.Combine(directory.DirectoryPath, name), write);
            completed(null);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            completed(exception.Message);
        }
    });

    private ClusterView InitialView()
    {
        var identity = directory.Identity;
        return new ClusterView(
            settings.ClusterName,
            identity.IsFormed ? new ClusterId(identity.Cluster).ToString() : null,
            identity.Node,
            identity.Name,
            NodeId.None,
            Term.Zero,
            0,
            0,
            IsReady: false,
            identity.IsFormed ? "the node is loading its data" : "the node is not yet part of a cluster",
            IsStopping: false,
            [])
        {
            IsAlone = settings.InitialMembers.Length == 1,
        };
    }
}
