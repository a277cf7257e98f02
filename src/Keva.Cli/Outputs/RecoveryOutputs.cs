namespace Keva.Cli.Outputs;

// What keva cluster recover prints with --format json.

internal sealed record RecoveryOutput(
    bool Recovered,
    string WorkingDirectory,
    SurvivorOutput Node,
    string Cluster,
    string? NewCluster,
    IEnumerable<FormerMemberOutput> Members,
    long Term,
    long? FirstIndex,
    long LastIndex,
    long LastTerm,
    long CheckpointIndex,
    long CheckpointKeys,
    long EntriesBehindCheckpoint,
    IEnumerable<SurvivingSpaceOutput> Spaces,
    string? SpacesBackup,
    IEnumerable<string> MayBeLost,
    string? Warning);

internal sealed record SurvivorOutput(string Id, string Name, string Role);

internal sealed record FormerMemberOutput(string Id, string Name, string Role, string KevaAddress, string HttpAddress);

/// <summary>The last three values are null if the node has no replica of the space.</summary>
internal sealed record SurvivingSpaceOutput(string Prefix, uint Group, long? LastTerm, long? LastIndex, long? Keys);

/// <summary>A second survivor that joins the recovered cluster.</summary>
internal sealed record AdoptionOutput(bool Adopted, string Node, string NewCluster, string? Backup);
