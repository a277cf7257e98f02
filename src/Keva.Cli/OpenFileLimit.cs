using Keva.Cli.Printing;
using Keva.Node.Base.Network;

namespace Keva.Cli;

/// <summary>
/// Checks how many files the process may open. If the limit is too low, the runtime cannot load parts of the program, and fails at
/// unpredictable points, with errors that do not name the cause. So the program checks the limit before it begins. .NET itself raises the
/// soft limit to the hard limit.
/// </summary>
internal static class OpenFileLimit
{
    /// <summary>Enough open files for every command that sends requests to a node.</summary>
    public const int MinForCommand = 128;

    /// <summary>Enough open files for a node that serves a few clients.</summary>
    public const int MinForNode = 256;

    /// <summary>Prints an error if the process may open fewer than <paramref name="needed"/> files.</summary>
    public static bool IsTooLow(int needed)
    {
        if (FileDescriptors.Limit is not { } limit || limit >= needed)
        {
            return false;
        }

        Terminal.Error(
            $"this process may open only {limit} files, and needs {needed} or more: "
            + "raise the limit (ulimit -n, LimitNOFILE= in a unit of systemd)");
        return true;
    }
}
