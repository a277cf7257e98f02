namespace Keva.Cli;

/// <summary>The exit codes of the program.</summary>
internal static class ExitCode
{
    public const int Ok = 0;
    public const int Failure = 1;
    public const int Usage = 2;
    public const int NoLeader = 3;
    public const int NotFound = 4;
    public const int ConditionFailed = 5;
    public const int GuaranteeViolated = 6;
    public const int Undecided = 7;
}
