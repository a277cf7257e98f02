using System.Text;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Group.Quarantines;

/// <summary>
/// Says whether this node is in quarantine. All groups share one directory, so the verdict of one group holds for all, and after a restart.
/// Any thread may use this class.
/// </summary>
internal sealed class NodeQuarantine(HistoryFiles files, SaveFile saveFile, ILogger logger)
{
    private Quarantine? current;
    private ClusterId cluster;
    private int needsSaving;

    public Quarantine? Current => Volatile.Read(ref current);

    /// <summary>The answer to clients; null if the node is not in quarantine.</summary>
    public KevaFailure? Failure => Current is { } verdict
        ? new KevaFailure(KevaError.NotReady, $"this node {verdict.Problem}; nothing was done, ask another node")
        : null;

    public CommitNotes Commits { get; } = new(files);

    /// <summary>Call this before any group starts.</summary>
    public void Load(ClusterId own)
    {
        cluster = own;
        Commits.Load(own);
        current = Quarantine.InFile(files.Quarantine, own.ToString());
    }

    public void Enter(Quarantine verdict, GroupId group)
    {
        if (Interlocked.CompareExchange(ref current, verdict, null) is null)
        {
            NodeLog.Quarantined(logger, group.Value, verdict.Explanation);
            Volatile.Write(ref needsSaving, 1);
            SaveVerdict();
        }
    }

    /// <summary>Call this regularly, because a write may have failed.</summary>
    public void SaveVerdict()
    {
        if (Interlocked.Exchange(ref needsSaving, 0) == 1)
        {
            saveFile(
                HistoryFiles.QuarantineName,
                file => file.Write(Encoding.UTF8.GetBytes(Current!.ToFile(cluster.ToString()))),
                problem => Volatile.Write(ref needsSaving, problem is null ? 0 : 1));
        }
    }
}
