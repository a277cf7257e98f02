namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>The one call that fails in a run.</summary>
/// <param name="Ordinal">Counts the calls of this kind on this file, from 1. So threads that use other files do not shift it.</param>
internal sealed record DiskFault(string Kind, string File, int Ordinal, int Error)
{
    public const int InputOutput = 5; // EIO
    public const int NoSpace = 28; // ENOSPC

    /// <summary>Both errors for each sync and rename, and for the first, the middle and the last write to each file.</summary>
    public static IEnumerable<DiskFault> AllOf(IEnumerable<DiskCall> calls) =>
        from count in calls.CountBy(call => (call.Kind, call.File))
        from ordinal in Enumerable.Range(1, count.Value)
        where count.Key.Kind != DiskCall.Write || ordinal == 1 || ordinal == count.Value / 2 || ordinal == count.Value
        from error in new[] { InputOutput, NoSpace }
        select new DiskFault(count.Key.Kind, count.Key.File, ordinal, error);

    public override string ToString() => FormattableString.Invariant($"{Kind} {File} {Ordinal} {Error}");
}
