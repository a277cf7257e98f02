using Akka.Actor;
using Akka.Hosting;
using Keva.Journal.Checkpoints;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Group.Feeds;
using Keva.Node.Memory;
using Keva.Node.Routing;
using Keva.Node.Security.Admission;
using Keva.Node.Services.Keys;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Services;

/// <summary>What the <see cref="ServiceLayer"/> needs from a running node.</summary>
internal sealed record ServiceSetup
{
    /// <summary>The actors answer each request within its timeout. Callers wait this much longer for that answer to arrive.</summary>
    public static readonly TimeSpan AnswerGrace = TimeSpan.FromSeconds(1);

    /// <summary>The parent of the node's actors.</summary>
    public required IActorRef NodeActor { get; init; }

    /// <summary>Must already contain the gateway of group 0.</summary>
    public required IReadOnlyActorRegistry Actors { get; init; }

    public required ClusterViewHolder Views { get; init; }

    public required SpaceDirectory Spaces { get; init; }

    public required ChangeFeeds Feeds { get; init; }

    public required SpaceReadiness Readiness { get; init; }

    /// <summary>The names that the desired state counts; null if the node has no desired state.</summary>
    public required NumberedNames? Names { get; init; }

    /// <summary>The checkpoint of group 0.</summary>
    public required ICheckpointStore Checkpoints { get; init; }

    public required NodeStatistics Statistics { get; init; }

    public required WatchBacklog Backlog { get; init; }

    public required NodeMemory Memory { get; init; }

    public required RequestRules Rules { get; init; }

    public required TimeSpan RequestTimeout { get; init; }

    /// <summary>How long a request waits for a leader, or for the route to its group.</summary>
    public required TimeSpan LeaderWait { get; init; }

    /// <summary>How long a request waits for a gateway.</summary>
    public required TimeSpan AnswerTimeout { get; init; }

    public required TimeProvider Clock { get; init; }

    /// <inheritdoc cref="NodeServices.NewId"/>
    public required Func<UInt128> NewId { get; init; }

    /// <summary>Gets a line for each deletion of a prefix or a range.</summary>
    public required ILogger AccessLogger { get; init; }

    /// <summary>Null if the node's network has no addresses, as in the simulator.</summary>
    public required AddressAdmission? Admission { get; init; }

    /// <summary>Whether this node has an etcd port.</summary>
    public required bool ServesEtcd { get; init; }

    /// <summary>When the journal was last written before this process started; null if that is not known.</summary>
    public required DateTimeOffset? LastWriteBeforeStart { get; init; }

    /// <summary>Called when this node has left its cluster.</summary>
    public required Action OnLeft { get; init; }
}
