using Keva.Node.Contracts.Messages;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Decides whether a node without data may found a cluster. An empty directory does not show whether the node is new, or has lost its
/// data. So the node first looks for traces of a former cluster: it listens for that cluster's members, and looks for its backups.
/// </summary>
internal sealed class FoundingGuard
{
    private const string NewClusterAdvice = "To begin an empty cluster anyway, start this node once with --new-cluster";

    private readonly MembershipOptions options;
    private readonly bool isActive;

    // A claim counts until the node restarts. If the claiming member falls silent, it still has the data.
    private ClaimReceived? claim;
    private string? backups;

    public FoundingGuard(MembershipOptions options)
    {
        this.options = options;

        // With a desired state, the reconciler holds the founders back until all wanted members have reported their data and backups.
        isActive = !options.IsNewCluster && options.Rules.DesiredStateFile.Length == 0;
        IsListening = isActive;
        AwaitsBackups = isActive;
    }

    /// <summary>
    /// Longer than a member with the same settings takes to dial again. If this node's machine was down, the member's last attempt must
    /// time out first. On loopback, an attempt fails at once.
    /// </summary>
    public TimeSpan ListeningTime => (1.5 * options.Transport.ReconnectBackoffMax)
        + (options.PeerEndpoint.IsLoopback ? TimeSpan.Zero : options.Transport.ConnectTimeout);

    public bool IsListening { get; private set; }

    public bool AwaitsBackups { get; private set; }

    public bool MayFound => Obstacle is null;

    /// <summary>The trace of a former cluster that the node has found, with the ways out; null if it has found none.</summary>
    public string? Trace => claim is null ? DescribeBackups() : Describe(claim);

    /// <summary>Why the node may not found a cluster now; null if it may.</summary>
    public string? Obstacle => Trace ?? DescribeSearch();

    public void OnListeningEnded() => IsListening = false;

    /// <inheritdoc cref="BackupsSurveyed"/>
    public void OnBackups(string? finding)
    {
        AwaitsBackups = false;
        backups = finding;
    }

    public void OnClaim(ClaimReceived received)
    {
        if (isActive && options.MayBeClaimedBy(received.Remote))
        {
            claim ??= received;
        }
    }

    private string Describe(ClaimReceived claim)
    {
        var remote = claim.Remote;
        var admission = claim.IsAdmitted ? "" : $", or admit {claim.Address} with --allow";
        return $"'{remote.Name}' at {claim.Address} expects a member of the cluster '{remote.ClusterName}' ({remote.Cluster}) at this "
            + "node's address, so this node founds no cluster. If this node still has its working directory elsewhere, start it with that "
            + $"directory. To join without data, start it with --join {remote.PeerAddress} --node-identity {options.Identity}{admission}. "
            + NewClusterAdvice;
    }

    private string? DescribeBackups() => backups is null
        ? null
        : $"this node has no data, but {backups}, so this node founds no cluster. Start a member that still has its data, or stop this "
            + $"node and bring the keys back with 'keva restore'. {NewClusterAdvice}";

    private string? DescribeSearch()
    {
        if (IsListening)
        {
            return FormattableString.Invariant(
                $"this node has no data, so it listens for {ListeningTime.TotalSeconds:0.#} s whether a cluster expects it here");
        }

        return AwaitsBackups ? "this node looks for backups, and its backup directory has not answered yet" : null;
    }
}

/// <summary>From the membership actor to itself: the members of a former cluster have had time to dial this node.</summary>
internal sealed record ListeningEnded
{
    public static readonly ListeningEnded Instance = new();
}

/// <summary>The node has looked into its backup directories.</summary>
/// <param name="Finding">A clause that says which directory has keys, or may have some; null if none has.</param>
internal sealed record BackupsSurveyed(string? Finding);
