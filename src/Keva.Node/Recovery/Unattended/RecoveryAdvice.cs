using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <summary>The sentences that tell an operator what a node does, and what to write into the desired state.</summary>
internal static class RecoveryAdvice
{
    public const string ManualRepair = "keva cluster repair";

    /// <summary>What a node does, such as "joins the cluster 3f…".</summary>
    public static string Describe(RepairStep.InDirectory step) => step switch
    {
        RepairStep.Recover recover => $"continues the lost cluster {recover.Lost} from its own data",
        RepairStep.RestoreMain restore => $"continues the lost cluster {restore.Lost}, with the main group from its backups",
        RepairStep.RestoreAll { Backup: null } empty => $"founds an empty cluster in place of {empty.Lost}",
        RepairStep.RestoreAll restore => $"restores the lost cluster {restore.Lost} from its backups",
        RepairStep.Adopt adopt => $"joins the cluster {adopt.ClusterId}",
        RepairStep.SetAside aside => $"sets its data of the lost cluster {aside.Cluster} aside",
    };

    public static string Set(string key, string value) =>
        $"set {key} to {value} in the desired state (with Helm: --set-string recovery.{key}={value})";

    public static string ToRecover(string cluster, DesiredState desired) =>
        $"To bring its keys back, {Set("recover", cluster)}{AboutSource(desired)}. To start without them, set abandon instead";

    /// <summary>A source from an earlier recovery would hide the newest state.</summary>
    public static string AboutSource(DesiredState desired) =>
        desired.Source is { } source ? $". Also remove source, unless you trust {source} more than all other nodes" : "";

    public static string ToSkipDamage(string damaged, string source) =>
        $"some backups on {damaged} cannot be used, and may have the newest state; the log there says why. "
        + $"To go on with the newest state that is usable, {Set("source", source)}. "
        + "Later writes are then lost, and tokens that were revoked later are valid again";
}
