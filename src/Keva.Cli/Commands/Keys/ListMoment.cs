using Keva.Cli.Printing;
using Keva.Client;

namespace Keva.Cli.Commands.Keys;

/// <summary>Tells the user if a long list cannot show one moment. Lists must keep working while a cluster is upgraded.</summary>
internal static class ListMoment
{
    public static void WarnIfNotKept(KevaRange range, KevaPage page)
    {
        if (range.After is null && page is { Next: not null, IsKept: false })
        {
            Terminal.Error(
                "warning: if keys change meanwhile, the output may mix different moments. To show one moment, all nodes need release 2.0");
        }
    }
}
