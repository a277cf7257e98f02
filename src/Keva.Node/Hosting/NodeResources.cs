using System.Buffers.Binary;
using System.Security.Cryptography;
using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Journal.Storage;
using Keva.Node.Base;
using Keva.Node.Configuration.Layers;
using Keva.Node.Gossip.Sockets;
using Keva.Node.Health;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Joining;
using Keva.Node.Memory;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Offline;
using Keva.Node.Security;
using Keva.Node.Security.Admission;
using Keva.Node.Services;
using Keva.Node.Telemetry;
using Keva.Node.Telemetry.Warnings;
using Keva.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

/// <summary>
/// The files, the sockets and the telemetry of a node on a real machine. The telemetry is attached to the calls between the actors and
/// these resources, and is not built into the actors. So the simulator can run the same actors without telemetry.
/// </summary>
internal sealed class NodeResources : IPeerLinks, IAsyncDisposable
{
    private readonly NodeSettings settings;
    private readonly WorkingDirectory directory;
    private readonly SocketGossipNetwork gossipNetwork;
    private readonly RemotePeerNetwork network;
    private readonly NodeFoundation foundation;
    private readonly ICheckpointStore checkpoints;
    private readonly SpaceCheckpointsOnDisk spaceCheckpoints;
    private readonly ILogger logger;

    private NodeResources(NodeFoundation foundation, ICheckpointStore stored, ILogger logger)
    {
        this.foundation = foundation;
        this.logger = logger;
        settings = foundation.Settings;
        directory = foundation.Directory;
        network = foundation.Network;
        gossipNetwork = foundation.Gossip;
        var telemetry = TelemetrySetupFactory.Create(settings);
        Telemetry = new NodeTelemetry(telemetry, directory, foundation.Statistics, TimeProvider.System, logger);
        checkpoints = Telemetry.Instrument(stored);
        spaceCheckpoints = new SpaceCheckpointsOnDisk(directory, Telemetry);
    }

    /// <inheritdoc cref="NodePorts.BootClock"/>
    public static TimeProvider BootClock => SuspendAwareClock.InPlaceOf(TimeProvider.System);

    public NodeTelemetry Telemetry { get; }

    public AddressAdmission Admission => foundation.Admission.Addresses;

    /// <summary>The node's certificate; null without TLS.</summary>
    public CertificateStore? Certificates => foundation.Certificates;

    /// <summary>Null until <see cref="ListenAsync"/>.</summary>
    public SecurityMonitor? Security { get; private set; }

    public PeerTraffic Traffic => network.Traffic;

    IReadOnlyList<Detour> IPeerLinks.Detours => network.Traffic.DetoursOf(settings.Identity);

    bool IPeerLinks.HasUnusableCertificate => Certificates is { IsUsable: false };

    /// <summary>Opens the resources that <paramref name="foundation"/> does not contain.</summary>
    /// <param name="foundation">This method takes ownership of the foundation, even if the method fails.</param>
    /// <param name="logger">Receives the node's log lines.</param>
    /// <param name="cancellation">Ends the wait for room for the <see cref="UpgradeCopy"/>.</param>
    /// <exception cref="IOException">The working directory cannot be used. The message says why.</exception>
    public static async Task<NodeResources> OpenAsync(NodeFoundation foundation, ILogger logger, CancellationToken cancellation)
    {
        ICheckpointStore? stored = null;
        try
        {
            await new UpgradeCopy(foundation.Directory).KeepBeforeStartAsync(logger, TimeProvider.System, cancellation);
            stored = SqliteCheckpointStore.Open(foundation.Directory.CheckpointPath);
            return new NodeResources(foundation, stored, logger);
        }
        catch
        {
            stored?.Dispose();
            await foundation.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the ports of this machine, together with those of the node's process.</summary>
    /// <exception cref="IOException">A file of the working directory cannot be read.</exception>
    public NodePorts CreatePorts(
        NodeMemory memory,
        ILogger accessLogger,
        Func<NodeParts, IFront> createFront,
        Action onLeft,
        Action<IActorRef, Exception> onFailure,
        ProgramPorts? program) => new()
        {
            Clock = TimeProvider.System,
            BootClock = BootClock,
            RevisionClock = TimeProvider.System,
            AnswerTimeout = settings.Http.RequestTimeout + ServiceSetup.AnswerGrace,
            Random = new Random(RandomNumberGenerator.GetInt32(int.MaxValue)),
            NewId = static () => BinaryPrimitives.ReadUInt128LittleEndian(RandomNumberGenerator.GetBytes(16)),
            Journal = foundation.Journal.Open(directory, Telemetry),
            Checkpoints = checkpoints,
            SpaceCheckpoints = spaceCheckpoints,
            Identities = new IdentityFile(directory),
            History = new HistoryFilesOnDisk(directory.DirectoryPath).Open(),
            SaveFile = SaveFile,
            LastWriteBeforeStart = directory.LastWrite,
            Directory = new RepairDirectory(directory.DirectoryPath),
            Backups = new BackupsOnDisk(settings, directory),
            ReadDesiredState = () => ConfigurationFile.Read(settings.Membership.DesiredStateFile),
            Memory = memory,
            CollectGarbage = () => program?.CollectGarbage(),
            Network = Telemetry.Instrument(network),
            Links = this,
            Gossip = gossipNetwork,
            GossipKeys = foundation.GossipKeys,
            Admission = Admission,
            CreateFront = createFront,
            Version = NodeVersion.Text,
            Logger = logger,
            AccessLogger = accessLogger,
            Statistics = Telemetry.Statistics,
            Observer = null,
            OnLeft = onLeft,
            OnFailure = onFailure,
            Restart = program?.Restart,
        };

    /// <summary>Binds the port for other nodes.</summary>
    /// <exception cref="IOException">The port cannot be used. The message says why.</exception>
    public async Task ListenAsync(NodeState node)
    {
        foundation.Admission.CallerRefused += node.Inbound.OnStranger;
        network.Listen(settings.PeerEndpoint.Host, settings.PeerEndpoint.Port, Telemetry.Instrument(node.Inbound));
        gossipNetwork.Bind(network.LocalEndPoints);
        Certificates?.StartPolling(TimeProvider.System, logger, () => node.Views.Current.IsAlone ? null : settings.Identity);
        var open = await Task.Run(() =>
            SecurityMonitor.FindExposedAddress(network.LocalEndPoints, settings.HttpEndpoint, settings.Http.ListenEverywhere));
        Security = new SecurityMonitor(foundation.Certificates, open, Admission);
        var others = settings.InitialMembers.Select(member => member.PeerEndpoint).Concat(settings.JoinAddresses);
        if (await LoopbackCheck.ValidateAsync(network.LocalEndPoints, settings.PeerEndpoint, others) is { } problem)
        {
            node.Views.Isolate(problem);
        }
    }

    void IPeerLinks.SetMembers(IReadOnlyList<PeerTarget> members) => network.SetMembers(members);

    /// <summary>Call this only when the actors have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await network.DisposeAsync();
        await gossipNetwork.DisposeAsync();
        await Telemetry.DisposeAsync();
        foundation.Journal.Dispose();
        checkpoints.Dispose();
        spaceCheckpoints.Dispose();
        await foundation.DisposeAsync();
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
}
